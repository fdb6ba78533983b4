import { integerBetween, pick, type Random, seededRandom, setLogger } from "@quorate/runtime";
import { readRecords } from "@quorate/runtime/backup-records/internal";
import { sequenceDiagram } from "@quorate/simulation/internal";
import { type SimulationTarget, type TargetResult, Trace } from "@quorate/simulation";
import { decode } from "../src/codec.ts";
import { type ReadResult, UnavailableError } from "../src/index.ts";
import { leaderlessBackup } from "../src/leaderless-backup.ts";
import { NODES, VirtualStore } from "./virtual-store.ts";

const KEYS = ["", "a", "b", "c", "d", "e", "f", "g"];
/** Small enough that pages, compactions, fragments and oversized keys occur in every run. */
const MAX_MESSAGE_BYTES = 12_000;
const SIZES = {
  pageBytes: 2_500,
  minCompactionBytes: 1_000,
  fragmentBytes: 4_000,
  segmentBytes: 16_384,
};
const LARGE_VALUE_BYTES = 7_000;
const SYNC_EVERY_MS = 300;
const TIMEOUT_MS = 200;
const MAX_CONVERGENCE_SECONDS = 12;
/** Just under the time after which a node turns to its next peer, and far over it. */
const SLOW_RESPONSE_MS = [4_000, 60_000];
const COVERAGE = [
  "acknowledged",
  "majority read",
  "read while a node recovers",
  "key larger than a message",
  "backup",
  "listing",
  "slow peer",
  "growth",
  "directory of another store",
  "client with one address",
] as const;

/**
 * Runs three whole nodes through partitions, power failures, lost or swapped disks and growth. A majority read, a
 * backup, and in the end each node must hold every value that a majority acknowledged and no writer
 * replaced, and no value whose replacement a majority acknowledged. A slow peer must not keep a node from
 * catching up with a fast one.
 */
class NodesRun {
  readonly #random: Random;
  readonly #store: VirtualStore;
  readonly #trace: Trace;
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  /** The key of each value that must be present. */
  readonly #required = new Map<string, string>();
  readonly #forbidden = new Set<string>();
  /** The key of each value that may have been written. */
  readonly #written = new Map<string, string>();
  #step = 0;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("leaderless");
    this.#store = new VirtualStore({ seed, sizes: SIZES, maxMessageBytes: MAX_MESSAGE_BYTES });
    this.#trace = new Trace(() => this.#store.clock.now());
  }

  async run(): Promise<TargetResult> {
    let failure: Error | undefined;
    // Nodes warn of a peer that has the disk of another store.
    setLogger({ warn: () => {}, error: () => {} });
    try {
      if (this.#random.next() < 0.25) await this.#grow();
      else for (const node of NODES) await this.#start(node);
      const steps = integerBetween(this.#random, 30, 70);
      for (; this.#step < steps; this.#step++) await this.#act();
      await this.#checkConvergence();
      if (this.#random.next() < 0.5) await this.#checkSlowPeer();
    } catch (error) {
      failure = error as Error;
    } finally {
      setLogger(undefined);
    }
    const result = {
      operations: this.#step,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: this.#step,
      simulatedMs: this.#store.clock.now(),
      traceHash: this.#trace.hash,
      plan: [],
    };
    if (!failure) return result;
    const { message: reason, stack: details = "" } = failure;
    const diagram = sequenceDiagram(this.#trace.recent(), NODES);
    return { ...result, failure: { reason, details, diagram } };
  }

  async #act(): Promise<void> {
    const node = pick(this.#random, NODES);
    const dice = this.#random.next();
    if (dice < 0.52) await this.#write(node);
    else if (dice < 0.54) await this.#useOneAddress(node);
    else if (dice < 0.55) await this.#swapDisk(node);
    else if (dice < 0.63) await this.#read(node, pick(this.#random, KEYS));
    else if (dice < 0.72) await this.#store.clock.advance(integerBetween(this.#random, 0, 1_000));
    else if (dice < 0.8) this.#isolate(node);
    else if (dice < 0.85) this.#store.network.heal();
    else if (dice < 0.89) await this.#crash([node]);
    else if (dice < 0.9) await this.#crash(NODES);
    else if (dice < 0.95) await this.#replaceDisk(node);
    else await this.#backUp(node).then(() => this.#list(node));
  }

  async #write(node: string): Promise<void> {
    const key = pick(this.#random, KEYS);
    const found = this.#random.next() < 0.6 ? await this.#read(node, key) : undefined;
    const options = { context: found?.context ?? "{}", copies: this.#random.next() < 0.8 ? 2 : 1 };
    const value = found && this.#random.next() < 0.4 ? undefined : `v${this.#step}`;
    const length = this.#random.next() < 0.3 ? LARGE_VALUE_BYTES : 0;
    const client = this.#store.clientAt(node, { timeoutMs: TIMEOUT_MS });
    const written = await this.#store.run(
      value ? client.put(key, value.padEnd(length), options) : client.delete(key, options),
    );
    this.#trace.record(node, `${value ?? "delete"} ${written.kind}`, key);
    if (written.kind === "rejected") return;
    if (value) this.#written.set(value, key);
    const replaced = found?.values.map(textOf) ?? [];
    for (const each of replaced) this.#required.delete(each);
    if (written.copies < 2) return;
    this.#cover("acknowledged");
    for (const each of replaced) this.#forbidden.add(each);
    if (!value) {
      if (this.#random.next() < 0.3) return;
      // An isolated node has missed the deletion.
      this.#store.network.heal();
      return this.#list(pick(this.#random, NODES));
    }
    this.#required.set(value, key);
    if (this.#random.next() < 0.15) await this.#checkDurability(key, value, written.copies);
  }

  /** Cuts the power right after an acknowledgement, and counts the disks that have the value. */
  async #checkDurability(key: string, value: string, copies: number): Promise<void> {
    this.#trace.count("power failure of all nodes");
    await this.#store.crash(NODES);
    let disks = 0;
    for (const node of NODES) {
      await this.#start(node);
      const found = await this.#store.run(
        this.#store.clientAt(node, { nodes: [node], copies: 1 }).get(key),
      );
      if (found.values.map(textOf).includes(value)) disks++;
      await this.#store.stop(node);
    }
    if (disks < copies) throw new Error(`${value} is on ${disks} disks, not on ${copies}`);
    for (const node of NODES) await this.#start(node);
  }

  async #read(
    node: string,
    key: string,
    nodes?: readonly string[],
  ): Promise<ReadResult | undefined> {
    const client = this.#store.clientAt(node, { timeoutMs: TIMEOUT_MS, ...(nodes && { nodes }) });
    if (this.#isAnyRecovering) this.#cover("read while a node recovers");
    const found = await this.#store.run(client.get(key)).catch((error: unknown) => {
      if (!(error instanceof UnavailableError)) throw error;
    });
    if (!found) return undefined;
    this.#cover("majority read");
    this.#check(`a majority read at ${node}`, key, found.values);
    return found;
  }

  #isolate(node: string): void {
    this.#trace.count("partition");
    this.#store.network.heal();
    for (const other of NODES) if (other !== node) this.#store.network.partition(node, other);
  }

  async #crash(nodes: readonly string[]): Promise<void> {
    this.#trace.count(nodes.length === 1 ? "crash" : "power failure of all nodes");
    await this.#store.crash(nodes, true);
    for (const node of nodes) await this.#start(node);
  }

  /** Only one disk is lost at a time. A peer then fails while the node is catching up. */
  async #replaceDisk(node: string): Promise<void> {
    if (this.#isAnyRecovering) return;
    // Lets the other nodes persist that they have recovered.
    await this.#store.clock.advance(100);
    this.#trace.count("lost disk");
    this.#trace.record(node, "loses its disk", "");
    await this.#store.crash([node]);
    this.#store.disks.delete(node);
    const others = NODES.filter((other) => other !== node);
    const peer = pick(this.#random, others);
    if (this.#random.next() < 0.5) this.#isolate(peer);
    await this.#start(node);
    await this.#store.clock.advance(integerBetween(this.#random, 0, 60));
    if (this.#random.next() < 0.5) await this.#crash([peer]);
    for (const key of KEYS.slice(0, 3)) await this.#read(node, key);
  }

  /** Starts one node alone, and then adds the others, which may not reach it at first. */
  async #grow(): Promise<void> {
    const first = pick(this.#random, NODES);
    this.#cover("growth");
    for (const [value, key] of await this.#fillAlone(first, "early")) {
      this.#written.set(value, key);
      this.#required.set(value, key);
    }
    if (this.#random.next() < 0.5) this.#isolate(first);
    for (const node of NODES) await this.#start(node);
    for (const key of KEYS.slice(-3)) await this.#read(pick(this.#random, NODES), key);
  }

  /** Runs a store of one node, and returns the key of each value that it wrote. */
  async #fillAlone(node: string, prefix: string): Promise<ReadonlyMap<string, string>> {
    const store = this.#store;
    const values = new Map(KEYS.map((key) => [`${prefix} ${key}.`, key]));
    await store.start(node, { nodes: [node] });
    const client = store.clientAt(node, { nodes: [node] });
    for (const [value, key] of values) await store.run(client.put(key, value));
    await store.stop(node);
    return values;
  }

  /** A node runs on the disk of another store until it notices, and then on its own again. */
  async #swapDisk(node: string): Promise<void> {
    const store = this.#store;
    // Lets every node learn the cluster ID.
    await this.#checkConvergence();
    this.#cover("directory of another store");
    this.#trace.record(node, "gets the disk of another store", "");
    const other = `other${this.#step}`;
    for (const value of (await this.#fillAlone(other, other)).keys()) this.#forbidden.add(value);
    const own = store.disks.get(node)!;
    await store.stop(node);
    store.disks.set(node, store.disks.get(other)!);
    this.#isolate(pick(this.#random, NODES));
    const { promise: failure, resolve: onFailure } = Promise.withResolvers<Error>();
    await store.start(node, { syncEveryMs: SYNC_EVERY_MS, onFailure });
    this.#forbidden.add(other);
    await store.run(store.clientAt(node, { timeoutMs: TIMEOUT_MS, nodes: [node] }).put("", other));
    for (const key of KEYS.slice(0, 3)) await this.#read(pick(this.#random, NODES), key);
    store.network.heal();
    await store.clock.advance(MAX_CONVERGENCE_SECONDS * 1_000);
    if (!(await Promise.race([failure, Promise.resolve(undefined)]))) {
      throw new Error(`${node} keeps running on the disk of another store`);
    }
    await store.stop(node);
    store.disks.set(node, own);
    await this.#start(node);
  }

  /** A client that lists one node gets the guarantees of a majority, or no result. */
  async #useOneAddress(node: string): Promise<void> {
    const [key, value] = [pick(this.#random, KEYS), `v${this.#step}`];
    const client = this.#store.clientAt(node, { nodes: [node], timeoutMs: TIMEOUT_MS });
    this.#cover("client with one address");
    const written = await this.#store.run(client.put(key, value));
    if (written.kind !== "rejected") this.#written.set(value, key);
    if (written.kind === "written") {
      if (written.copies < 2) throw new Error(`${value} counts as written with one copy`);
      this.#required.set(value, key);
    }
    for (const each of KEYS) await this.#read(node, each, [node]);
  }

  async #backUp(node: string): Promise<void> {
    const backup = leaderlessBackup(this.#store.clientAt(node, { timeoutMs: TIMEOUT_MS }));
    const records: { readonly key?: string; readonly value: Uint8Array }[] = [];
    const read = async (): Promise<void> => {
      const { chunks } = await backup.export(await backup.capture());
      for await (const record of readRecords("leaderless", chunks)) {
        records.push(decode(new Uint8Array(record)) as (typeof records)[number]);
      }
    };
    const [outcome] = await this.#store.run(Promise.allSettled([read()]));
    if (outcome.status === "rejected") return;
    this.#cover("backup");
    for (const key of KEYS) {
      const values = records.flatMap((record) => (record.key === key ? [record.value] : []));
      this.#check("a backup", key, values);
    }
  }

  /** A listing has every key with a required value, and none whose values are all forbidden. */
  async #list(node: string): Promise<void> {
    const client = this.#store.clientAt(node, { timeoutMs: TIMEOUT_MS });
    const listed: string[] = [];
    const read = async (): Promise<void> => {
      for await (const key of client.keys()) listed.push(key);
    };
    try {
      await this.#store.run(read());
    } catch (error) {
      if (error instanceof UnavailableError) return;
      throw error;
    }
    this.#cover("listing");
    if (new Set(listed).size < listed.length) throw new Error("a listing repeats a key");
    for (const key of this.#required.values()) {
      if (!listed.includes(key)) throw new Error(`a listing at ${node} is missing "${key}"`);
    }
    const possible = [...this.#written].filter(([value]) => !this.#forbidden.has(value));
    const deleted = listed.find((key) => !possible.some(([, itsKey]) => itsKey === key));
    if (deleted !== undefined) throw new Error(`a listing has the deleted key "${deleted}"`);
  }

  /** A node returns from a partition, perhaps with an empty disk, and reaches a slow peer first. */
  async #checkSlowPeer(): Promise<void> {
    const store = this.#store;
    const node = pick(this.#random, NODES);
    const others = NODES.filter((other) => other !== node);
    const slow = pick(this.#random, others);
    this.#cover("slow peer");
    this.#isolate(node);
    for (const key of KEYS) {
      const value = `late ${key}.`;
      const page = value.padEnd(SIZES.pageBytes);
      const written = await store.run(store.clientAt(slow).put(key, page, { copies: 2 }));
      if (written.kind === "written") this.#required.set(value, key);
    }
    if (this.#random.next() < 0.5) {
      await store.crash([node]);
      store.disks.delete(node);
      await this.#start(node);
    }
    await store.clock.advance(11_000);
    store.responseMs.set(slow, pick(this.#random, SLOW_RESPONSE_MS));
    store.network.heal(node, slow);
    await store.clock.advance(integerBetween(this.#random, 6_000, 16_000));
    await this.#checkConvergence(() => this.#checkNode(node));
    const stopMs = store.clock.now();
    await store.stop(node);
    if (store.clock.now() - stopMs > 1_000)
      throw new Error(`${node} waits for a slow peer to stop`);
    store.responseMs.clear();
    await this.#start(node);
    await this.#checkConvergence();
  }

  async #checkConvergence(check = () => this.#checkEachNode()): Promise<void> {
    this.#store.network.heal();
    for (let second = 1; ; second++) {
      await this.#store.clock.advance(1_000);
      try {
        return await check();
      } catch (error) {
        if (second === MAX_CONVERGENCE_SECONDS) throw error;
      }
    }
  }

  /** Reads each node alone, so that no read repair can hide a failure of anti-entropy. */
  async #checkEachNode(): Promise<void> {
    if (this.#isAnyRecovering) throw new Error("a node has not caught up");
    for (const node of NODES) await this.#checkNode(node);
  }

  async #checkNode(node: string): Promise<void> {
    const client = this.#store.clientAt(node, { nodes: [node], copies: 1 });
    for (const key of KEYS) this.#check(node, key, (await this.#store.run(client.get(key))).values);
  }

  #check(reader: string, key: string, values: readonly Uint8Array[]): void {
    const held = values.map(textOf);
    const bytes = values.reduce((sum, { length }) => sum + length, 0);
    if (bytes > MAX_MESSAGE_BYTES) this.#cover("key larger than a message");
    for (const [value, itsKey] of this.#required) {
      if (itsKey !== key || held.includes(value)) continue;
      throw new Error(`${reader} is missing the acknowledged value ${value} of "${key}"`);
    }
    const stale = held.find((value) => this.#forbidden.has(value));
    if (stale) throw new Error(`${reader} has the replaced value ${stale} of "${key}"`);
  }

  get #isAnyRecovering(): boolean {
    return [...this.#store.running.values()].some(({ node }) => node.isRecovering);
  }

  #start(node: string): Promise<void> {
    return this.#store.start(node, { syncEveryMs: SYNC_EVERY_MS });
  }

  #cover(name: (typeof COVERAGE)[number]): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + 1;
  }
}

function textOf(value: Uint8Array): string {
  return Buffer.from(value).toString().trimEnd();
}

const target: SimulationTarget = {
  name: "leaderless",
  coverage: COVERAGE,
  run: (seed: string | number) => new NodesRun(seed).run(),
};

export default target;
