import { integerBetween, pick, type Random, seededRandom, shuffled } from "@quorate/runtime";
import { sequenceDiagram } from "@quorate/simulation/internal";
import { type SimulationTarget, type TargetResult, Trace } from "@quorate/simulation";
import { type CopySource, FullCopy } from "../src/core/full-copy.ts";
import { fillPage } from "../src/core/page.ts";
import type { RecentWrite } from "../src/core/recent-writes.ts";
import { type ClockState, Replica } from "../src/core/replica.ts";
import { type Change, contextOf, merge, type Sibling } from "../src/core/versions.ts";

const NODES = ["n1", "n2", "n3"];
const KEYS = ["", "a", "b", "c"];
const ONE_KEY = { maxBytes: 1 };
const COVERAGE = [
  "written",
  "deleted",
  "concurrent siblings",
  "full copy",
  "source restarted during a copy",
  "source pruned during a copy",
  "forgotten",
  "restarted",
  "restored from a backup",
] as const;

interface Write {
  readonly key: string;
  readonly value: string | undefined;
  /** The values that the writer had read. */
  readonly replaces: readonly string[];
}

interface Snapshot {
  readonly node: string;
  readonly clock: ClockState;
  readonly recent: readonly RecentWrite[];
  readonly entries: readonly Change[];
}

/**
 * Writes to three replicas while changes are lost, duplicated and delayed, and nodes restart, some
 * from an old backup. Syncs advance one step at a time between these events. In the end every
 * replica must hold exactly the values that no later writer had read.
 */
class CoreRun {
  readonly #random: Random;
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly #replicas = new Map<string, Replica>();
  /** The sync that each node is running. */
  readonly #syncs = new Map<string, Generator<void>>();
  readonly #backups: Snapshot[] = [];
  readonly #writes: Write[] = [];
  readonly #network: (readonly [to: string, Change])[] = [];
  readonly #trace: Trace;
  #step = 0;
  #actors = 0;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("leaderless");
    this.#trace = new Trace(() => this.#step);
    for (const node of NODES) {
      this.#replicas.set(node, this.#newReplica());
      this.#backups.push(this.#snapshot(node));
    }
  }

  run(): TargetResult {
    let failure: Error | undefined;
    const steps = integerBetween(this.#random, 50, 400);
    try {
      for (; this.#step < steps; this.#step++) this.#act();
      if (this.#random.next() < 0.3) this.#pruneDuringCopy();
      for (let round = 0; round < 3; round++) {
        for (const to of NODES) for (const from of NODES) this.#syncFully(from, to);
      }
      for (const [to, change] of this.#network) this.#replica(to).apply([change]);
      this.#check();
    } catch (error) {
      failure = error as Error;
    }
    const result = {
      operations: this.#writes.length,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: steps,
      simulatedMs: steps,
      traceHash: this.#trace.hash,
      plan: [],
    };
    if (!failure) return result;
    const { message: reason, stack: details = "" } = failure;
    const diagram = sequenceDiagram(this.#trace.recent(), NODES);
    return { ...result, failure: { reason, details, diagram } };
  }

  #act(): void {
    const node = pick(this.#random, NODES);
    const dice = this.#random.next();
    if (dice < 0.25) this.#write(node);
    else if (dice < 0.5) this.#deliver();
    else if (dice < 0.87) this.#advanceSync(node);
    else if (dice < 0.92) this.#forget(node);
    else if (dice < 0.94) this.#restart(this.#snapshot(node));
    else if (dice < 0.97) this.#backups.push(this.#snapshot(node));
    else this.#restoreBackup();
  }

  /** The writer has read from one node, from two, or not at all. */
  #write(node: string): void {
    const replica = this.#replica(node);
    const key = pick(this.#random, KEYS);
    let read = replica.get(key);
    if (this.#random.next() < 0.3) {
      read = merge(read, this.#replica(pick(this.#random, NODES)).get(key));
    }
    const siblings = this.#random.next() < 0.2 ? [] : read.siblings;
    const value = this.#random.next() < 0.4 ? undefined : `${this.#step}`;
    const bytes = value === undefined ? undefined : Buffer.from(value);
    const change = replica.prepareWrite(key, bytes, contextOf(siblings));
    replica.apply([change]);
    this.#writes.push({ key, value, replaces: siblings.map(textOf) });
    this.#trace.record(node, value === undefined ? "delete" : `write ${value}`, key);
    this.#cover(value === undefined ? "deleted" : "written");
    if (change.versions.siblings.length > 1) this.#cover("concurrent siblings");
    for (const to of NODES) {
      if (to === node) continue;
      if (this.#random.next() < 0.3) this.#trace.count("lost change");
      else this.#network.push([to, change]);
    }
  }

  #deliver(): void {
    if (this.#network.length === 0) return;
    const at = integerBetween(this.#random, 0, this.#network.length - 1);
    const [to, change] = this.#network[at]!;
    if (this.#random.next() < 0.7) this.#trace.count("duplicated change");
    else this.#network.splice(at, 1);
    this.#replica(to).apply([change]);
  }

  #advanceSync(node: string): void {
    const sync = this.#syncs.get(node) ?? this.#sync(pick(this.#random, NODES), node);
    if (sync.next().done) this.#syncs.delete(node);
    else this.#syncs.set(node, sync);
  }

  #syncFully(from: string, to: string): void {
    for (const _ of this.#syncs.get(to) ?? []);
    for (const _ of this.#sync(from, to));
  }

  /** Follows the steps of `AntiEntropy`, and yields wherever that waits. */
  *#sync(from: string, to: string): Generator<void> {
    if (from === to) return;
    const target = this.#replica(to);
    for (;;) {
      const page = this.#replica(from).missing(target.seen, ONE_KEY);
      if (page) target.apply(page.changes);
      else if (!(yield* this.#copy(from, target))) return;
      if (page?.isLast) return;
      yield;
    }
  }

  *#copy(from: string, target: Replica): Generator<void, boolean> {
    const copy = new FullCopy(this.#replica(from).clock, sourceOf(this.#replica(from)));
    this.#replica(from).isBeingCopied = true;
    for (let after: string | undefined; !copy.isComplete;) {
      yield;
      const source = this.#replica(from);
      const page = fillPage(source.scan(after), ONE_KEY);
      if (!copy.add(page, sourceOf(source))) {
        this.#cover("source restarted during a copy");
        return false;
      }
      target.apply(page.changes);
      after = page.changes.at(-1)?.key;
    }
    // This may end another node's copy too, as a timeout would.
    this.#replica(from).isBeingCopied = false;
    for (const _ of target.finishCopy(copy)) yield;
    this.#cover("full copy");
    return true;
  }

  /** The source of a copy catches up and prunes, after deleting values that it had not received. */
  #pruneDuringCopy(): void {
    const [from, to] = shuffled(this.#random, NODES) as [string, string];
    for (const _ of this.#syncs.get(to) ?? []);
    const source = this.#replica(from);
    const key = pick(this.#random, KEYS);
    const { siblings } = merge(source.get(key), this.#replica(to).get(key));
    source.apply([source.prepareWrite(key, undefined, contextOf(siblings))]);
    this.#writes.push({ key, value: undefined, replaces: siblings.map(textOf) });
    const copy = this.#copy(from, this.#replica(to));
    copy.next();
    for (const other of NODES) this.#syncFully(other, from);
    this.#forget(from);
    for (const _ of copy);
    this.#cover("source pruned during a copy");
  }

  #forget(node: string): void {
    this.#replica(node).forget(NODES.map((each) => this.#replica(each).clock));
    for (const _ of this.#replica(node).prune());
    this.#cover("forgotten");
  }

  #snapshot(node: string): Snapshot {
    const replica = this.#replica(node);
    const recent = [...replica.recentWrites()];
    return { node, clock: replica.clockState, recent, entries: [...replica.scanLogged()] };
  }

  #restart({ node, clock, recent, entries }: Snapshot): void {
    const replica = this.#newReplica();
    replica.restoreClock(clock);
    replica.restoreRecent(recent);
    for (const entry of entries) replica.restore(entry);
    this.#replicas.set(node, replica);
    this.#syncs.delete(node);
    this.#trace.count("restart");
    this.#cover("restarted");
  }

  /** One other node first fetches everything, so the restore destroys no write. */
  #restoreBackup(): void {
    const backup = pick(this.#random, this.#backups);
    const others = NODES.filter((node) => node !== backup.node);
    this.#syncFully(backup.node, pick(this.#random, others));
    this.#restart(backup);
    this.#cover("restored from a backup");
  }

  #check(): void {
    const replaced = new Set(this.#writes.flatMap(({ replaces }) => replaces));
    for (const key of KEYS) {
      const values = this.#writes.flatMap((write) =>
        write.key === key ? (write.value ?? []) : [],
      );
      const expected = values.filter((value) => !replaced.has(value)).toSorted();
      for (const node of NODES) {
        const held = this.#replica(node).get(key).siblings.map(textOf).toSorted();
        if (held.join() === expected.join()) continue;
        throw new Error(`${node} holds [${held.join()}] for "${key}", not [${expected.join()}]`);
      }
    }
    for (const node of NODES) {
      this.#replica(node).isBeingCopied = false;
      this.#forget(node);
      const entries = [...this.#replica(node).scanLogged()];
      if (entries.length > this.#replica(node).size) throw new Error(`${node} retains a tombstone`);
    }
  }

  #replica(node: string): Replica {
    return this.#replicas.get(node)!;
  }

  #newReplica(): Replica {
    return new Replica(`actor-${++this.#actors}`);
  }

  #cover(name: (typeof COVERAGE)[number]): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + 1;
  }
}

function sourceOf({ actor, evictions }: Replica): CopySource {
  return { incarnation: actor, evictions };
}

function textOf({ value }: Sibling): string {
  return Buffer.from(value).toString();
}

const target: SimulationTarget = {
  name: "leaderless-core",
  coverage: COVERAGE,
  run: async (seed: string | number) => new CoreRun(seed).run(),
};

export default target;
