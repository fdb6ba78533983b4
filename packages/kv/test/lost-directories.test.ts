/**
 * Simulates three nodes whose directories are wiped, swapped, restored and recovered in a random
 * order, beside an archive. `QUORATE_RUNS` sets the number of runs, and `QUORATE_SEED` the seed.
 */
import { paxosConsensus, recoverPaxosLog } from "@quorate/paxos/log";
import { raftConsensus, recoverRaft } from "@quorate/raft";
import { seededRandom } from "@quorate/runtime";
import { MemoryFileSystem, VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import * as fc from "fast-check";
import assert from "node:assert/strict";
import { expect, it, onTestFinished, vi } from "vitest";
import { Archive } from "../src/archive/index.ts";
import { connectKv, type ExtendedKvClient, type KvNode, startKvNode } from "../src/index.ts";
import { MemoryObjects } from "./archive/memory-objects.ts";

const PEERS = ["a:1", "b:1", "c:1"];
const ALGORITHMS = {
  raft: { consensus: raftConsensus, recover: recoverRaft },
  paxos: { consensus: paxosConsensus, recover: recoverPaxosLog },
};
const FAULTS = ["wipe one", "swap two", "wipe all", "restore", "recover"] as const;

class Deployment {
  readonly #clock = new VirtualClock();
  readonly #wallClock;
  readonly #random;
  readonly #network;
  readonly #algorithm;
  readonly #archive;
  readonly #nodes = new Map<string, KvNode>();
  #disks = new Map<string, MemoryFileSystem>();
  #starts = 0;
  #highest = 0;
  #storeId: string | undefined;
  #history: string | undefined;

  constructor(seed: number, algorithm: keyof typeof ALGORITHMS) {
    const clock = this.#clock;
    this.#wallClock = {
      now: () => clock.now(),
      setTimer: clock.setTimer.bind(clock),
      wallTime: () => Date.UTC(2027, 0) + clock.now(),
    };
    this.#random = seededRandom(`${seed}`);
    const dependencies = { clock, random: this.#random };
    this.#network = createMemoryNetwork({ latencyMs: { min: 1, max: 20 } }, dependencies);
    this.#algorithm = ALGORITHMS[algorithm];
    this.#archive = new Archive({ objects: new MemoryObjects() }, dependencies);
  }

  async start(...addresses: string[]): Promise<void> {
    await this.#until(Promise.all(addresses.map((listen) => this.#launch(listen))));
  }

  async stop(...addresses: string[]): Promise<void> {
    for (const address of addresses) await this.#until(this.#nodes.get(address)?.stop());
  }

  /** Writes, and checks that the store has its ID and has never issued that revision. */
  write(isBackedUp: boolean, hasNewHistory = false): Promise<void> {
    return this.#withClient(async (kv) => {
      const { revision } = (await kv.put("token", "")).result;
      assert(revision > this.#highest, `revision ${revision} follows ${this.#highest}`);
      assert.equal(kv.storeId, (this.#storeId ??= kv.storeId));
      assert.equal(kv.history !== (this.#history ?? kv.history), hasNewHistory);
      [this.#highest, this.#history] = [revision, kv.history];
      if (isBackedUp) await this.#archive.create(kv);
    });
  }

  async inject(fault: (typeof FAULTS)[number], at: number): Promise<void> {
    const [one = "", ...others] = [...PEERS.slice(at), ...PEERS.slice(0, at)];
    if (fault === "wipe one") return this.#wipe(one);
    if (fault === "swap two") return this.#swap(one, others[0]!);
    if (fault === "recover") return this.#recover(one, others);
    const real = new Map(this.#disks);
    await this.#wipe(...PEERS);
    if (fault === "restore") return this.#withClient((kv) => this.#archive.restore(kv, {}));
    await this.#withClient(async (kv) => {
      await kv.put("token", "");
      await kv.advanceRevision(this.#highest + 10);
      await assert.rejects(this.#archive.create(kv), /would displace it/);
    });
    await this.stop(...PEERS);
    this.#disks = real;
    await this.start(...PEERS);
  }

  /** Returns the IDs in the archive, and the store's. */
  async storeIds(): Promise<ReadonlySet<string | undefined>> {
    return new Set([this.#storeId, ...(await this.#archive.parts()).map(({ storeId }) => storeId)]);
  }

  async #wipe(...addresses: string[]): Promise<void> {
    await this.stop(...addresses);
    for (const address of addresses) this.#disks.delete(address);
    await this.start(...addresses);
    await this.#clock.advance(10_000);
  }

  async #swap(one: string, other: string): Promise<void> {
    await this.stop(one, other);
    const real = new Map(this.#disks);
    this.#disks.set(one, real.get(other)!).set(other, real.get(one)!);
    for (const address of [one, other]) {
      await assert.rejects(this.start(address), { code: "wrong-directory" });
    }
    this.#disks = real;
    await this.start(one, other);
  }

  /** The survivor misses a write, whose revision must not be issued again. */
  async #recover(survivor: string, lost: string[]): Promise<void> {
    await this.stop(survivor);
    await this.write(false);
    await this.stop(...lost);
    const dependencies = { fileSystem: this.#disks.get(survivor)!, random: this.#fork() };
    await this.#until(
      this.#algorithm.recover({ directory: "/data", nodeId: survivor }, dependencies),
    );
    await this.start(survivor);
    await this.#wipe(...lost);
  }

  async #launch(listen: string): Promise<void> {
    const { consensus } = this.#algorithm;
    const fileSystem = this.#disks.getOrInsertComputed(listen, () => new MemoryFileSystem());
    const options = { directory: "/data", listen, peers: PEERS, consensus };
    this.#nodes.set(
      listen,
      await startKvNode(options, { ...this.#dependencies(listen), fileSystem }),
    );
  }

  async #withClient(use: (kv: ExtendedKvClient) => Promise<unknown>): Promise<void> {
    const options = { nodes: PEERS, timeoutMs: 30_000 };
    const kv = await this.#until(connectKv(options, this.#dependencies(`client ${this.#starts}`)));
    await this.#until(use(kv).finally(() => kv.stop()));
  }

  #dependencies(name: string) {
    const createTransport = () => this.#network.transport(name);
    return { clock: this.#wallClock, random: this.#fork(), createTransport };
  }

  #fork() {
    return this.#random.fork(`${this.#starts++}`);
  }

  #until<T>(promise: Promise<T> | undefined): Promise<T> {
    return this.#clock.until(Promise.resolve(promise!), 120_000);
  }
}

it("a store keeps its ID, repeats no revision, and is never displaced in its archive", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const step = fc.record({
    fault: fc.constantFrom(...FAULTS),
    at: fc.nat(2),
    isBackedUp: fc.boolean(),
  });
  const steps = fc.array(step, { minLength: 2, maxLength: 4 });
  const property = fc.asyncProperty(
    fc.nat(),
    fc.constantFrom("raft", "paxos"),
    steps,
    async (seed, algorithm, all) => {
      const deployment = new Deployment(seed, algorithm);
      try {
        await deployment.start(...PEERS);
        await deployment.write(true);
        for (const { fault, at, isBackedUp } of all) {
          await deployment.inject(fault, at);
          await deployment.write(isBackedUp, fault === "restore" || fault === "recover");
        }
        expect((await deployment.storeIds()).size).toBe(1);
      } finally {
        await deployment.stop(...PEERS);
      }
    },
  );
  await fc.assert(property, {
    numRuns: Number(process.env["QUORATE_RUNS"] ?? 5),
    endOnFailure: true,
  });
});
