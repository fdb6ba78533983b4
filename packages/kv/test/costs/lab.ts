import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { LocalLog } from "@quorate/replication";
import { type Clock, pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { Archive } from "../../src/archive/index.ts";
import { MemoryEngine } from "../../src/engine/memory-engine.ts";
import { createKvClient, KvStateMachine, serveKv, type StoreEngine } from "../../src/index.ts";
import { LmdbEngine } from "../../src/lmdb/index.ts";
import { MemoryObjects } from "../archive/memory-objects.ts";
import { put, run } from "../machine.ts";
import { type Cost, measure, steppingClock } from "./row-meter.ts";

interface LabStore {
  readonly engine: StoreEngine;
  readonly machine: KvStateMachine;
  readonly kv: ReturnType<typeof createKvClient>;
}

/** Single-node stores on one kind of engine, in virtual time. */
export class Lab {
  readonly #time = new VirtualClock();
  readonly clock: Clock = steppingClock(this.#time);
  readonly archive: Archive = new Archive({ objects: new MemoryObjects() });
  readonly size: number;
  readonly stores: LabStore[] = [];
  readonly #engine: string;
  readonly #cleanups: (() => unknown)[] = [];

  constructor(engine: string, size: number) {
    this.#engine = engine;
    this.size = size;
  }

  get kv(): LabStore["kv"] {
    return this.stores[0]!.kv;
  }

  get machine(): KvStateMachine {
    return this.stores[0]!.machine;
  }

  async addStore(): Promise<LabStore> {
    const engine = this.#openEngine();
    const machine = new KvStateMachine({}, { engine });
    // As under a replicated log, writes are buffered and committed in the background.
    const apply = machine.apply.bind(machine);
    machine.apply = (entries) => engine.batch(() => apply(entries), true);
    const { clock } = this;
    const random = seededRandom(this.stores.length);
    const network = createMemoryNetwork({ latencyMs: { min: 1, max: 1 } }, { clock, random });
    const [node, transport] = [network.transport("node"), network.transport("client")];
    await Promise.all([node.start(), transport.start()]);
    const log = new LocalLog(machine, { nodeId: "node" }, { clock });
    const server = serveKv(log, node, {}, { clock });
    const kv = createKvClient({ nodes: ["node"] }, { transport, clock, random });
    for (const part of [node, transport, server, kv]) {
      this.#cleanups.push(() => this.settled(part.stop()));
    }
    this.stores.push({ engine, machine, kv });
    return { engine, machine, kv };
  }

  settled<T>(work: T | Promise<T>): Promise<T> {
    return this.#time.until(Promise.resolve(work), 120_000);
  }

  /** Measures an operation on data that is in the file, while another key is being written. */
  async costOf(operation: () => Promise<unknown>): Promise<Cost> {
    for (const { engine } of this.stores) await engine.flush();
    const done = new AbortController();
    const write = async (): Promise<void> => {
      while (!done.signal.aborted) {
        run(this.machine, put("another"));
        await pause(this.clock, 3, [done.signal]);
      }
    };
    return measure(() =>
      this.settled(Promise.all([operation().finally(() => done.abort()), write()])),
    );
  }

  async stop(): Promise<void> {
    for (const cleanup of this.#cleanups.toReversed()) await cleanup();
  }

  #openEngine(): StoreEngine {
    if (this.#engine === "memory") return new MemoryEngine();
    const directory = mkdtempSync(join(tmpdir(), "kv-costs-"));
    const engine = LmdbEngine.open(directory);
    this.#cleanups.push(() => engine.close().then(() => rmSync(directory, { recursive: true })));
    return engine;
  }
}
