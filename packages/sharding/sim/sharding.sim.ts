import { decodeResult, encodeCommand, put, utf8, value, version, withPrefix } from "@quorate/kv";
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import {
  sequenceDiagram,
  type SimulationTarget,
  type TargetOptions,
  type TargetResult,
  Trace,
} from "@quorate/simulation";
import { checkLists, type ListTransaction } from "@quorate/test-kit/list-append";
import { type LinkWeather, SimulatedLink } from "@quorate/test-kit/simulated-link";
import { createShardAdmin, createShardedKv, type GroupKv } from "../src/index.ts";
import {
  areApart,
  decodeOwnership,
  keysBetween,
  ownershipsUpTo,
  startOf,
} from "../src/ownership.ts";
import { SimulatedGroup } from "./simulated-group.ts";

const GROUPS = ["g1", "g2", "g3"] as const;
const KEYS: readonly string[] = ["a", "b", "c", "d", "e", "f"];
const FAULTY_MS = 20_000;
/** In which every key must be served again, and all that was left behind is removed. */
const HEALED_MS = 30_000;
const COVERAGE = [
  ...["moved", "given-up", "split", "merged", "died in a move"],
  ...["appended", "unknown", "put together", "deleted"],
] as const;

/**
 * Users append to lists, while others split, merge and move the ranges that these are in, and die in the middle;
 * calls are lost, and arrive after they were given up. In some runs another user puts several new keys at once, and deletes some. No
 * two groups may ever serve a key; the lists must be those of one store, and in the end nothing is left of any move.
 */
class ShardingRun {
  readonly #clock = new VirtualClock();
  readonly #random: Random;
  readonly #coverage = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly #trace = new Trace(() => this.#clock.now());
  readonly #groups = new Map(GROUPS.map((name) => [name, new SimulatedGroup(() => this.#look())]));
  readonly #links = new Set<SimulatedLink>();
  /** Of the processes that move a range at the moment, or have died at it. */
  readonly #moving = new Set<SimulatedLink>();
  /** Moves by their ids. */
  readonly #decided = new Set<string>();
  readonly #history: ListTransaction[] = [];
  /** Of keys that were put once and perhaps deleted, where their user knows it: whether they are there. */
  readonly #isThere = new Map<string, boolean>();
  readonly #weather: LinkWeather;
  /** The moves that were being imported after the last write. */
  #imports: readonly { readonly group: string; readonly id: string }[] = [];
  #violation: Error | undefined;
  #isHealed = false;
  #made = 0;

  constructor(seed: string | number) {
    this.#random = seededRandom(seed).fork("sharding");
    this.#weather = {
      lossProbability: pick(this.#random, [0, 0.01, 0.05]),
      lateProbability: pick(this.#random, [0, 0.01, 0.05]),
      maxLateMs: pick(this.#random, [50, 2_000, 20_000]),
      maxLatencyMs: pick(this.#random, [2, 20, 100]),
    };
  }

  async run(): Promise<TargetResult> {
    let failure: Error | undefined;
    try {
      const first = createShardAdmin({ groups: this.#clients(this.#link(true)) }, this.#world);
      const founded = first.found(pick(this.#random, GROUPS));
      await this.#clock.until(founded);
      for (const name of ["u1", "u2", "u3"]) void this.#live(name, (link) => this.#use(name, link));
      for (const name of ["m1", "m2"]) void this.#live(name, (link) => this.#manage(name, link));
      const own = this.#random.fork("puts");
      if (own.next() < 0.25) void this.#put(own, this.#link(false));
      await this.#clock.advance(FAULTY_MS);
      this.#isHealed = true;
      for (const link of this.#links) link.heal();
      await this.#clock.advance(HEALED_MS);
      if (this.#violation) throw this.#violation;
      await this.#check();
    } catch (error) {
      failure = error as Error;
    }
    const result = {
      operations: this.#history.length,
      faults: this.#trace.counts(),
      coverage: this.#coverage,
      events: this.#history.length,
      simulatedMs: FAULTY_MS + HEALED_MS,
      traceHash: this.#trace.hash,
      plan: [],
    };
    if (!failure) return result;
    const { message: reason, stack: details = "" } = failure;
    const diagram = sequenceDiagram(this.#trace.recent(), ["u1", "u2", "u3", "m1", "m2"]);
    return { ...result, failure: { reason, details, diagram } };
  }

  get #world() {
    return { clock: this.#clock };
  }

  /** One life after the other; what a process has sent when it dies still arrives. */
  async #live(name: string, work: (link: SimulatedLink) => Promise<void>): Promise<void> {
    while (!this.#isHealed) {
      const link = this.#link(false);
      void work(link);
      await this.#pause(integerBetween(this.#random, 1, pick(this.#random, [300, 3_000, 30_000])));
      if (this.#isHealed) return;
      if (this.#random.next() < 0.3) {
        this.#count(name, "paused process");
        const pauseMs = integerBetween(this.#random, 1, 5_000);
        link.pausedUntilMs = this.#clock.now() + pauseMs;
        await this.#pause(pauseMs + integerBetween(this.#random, 1, 3_000));
        if (this.#isHealed) return;
      }
      this.#count(name, "dead process");
      if (this.#moving.has(link)) this.#cover("died in a move");
      link.isDead = true;
      this.#links.delete(link);
    }
  }

  async #use(name: string, link: SimulatedLink): Promise<void> {
    const db = createShardedKv({ groups: this.#clients(link), timeoutMs: 5_000 }, this.#world);
    while (!this.#isHealed && !link.isDead) {
      const key = pick(this.#random, KEYS);
      const beganAt = this.#clock.now();
      const found = await db.get(key).then(
        (held) => ({ held: held && utf8(held) }),
        () => undefined,
      );
      if (!found) continue;
      const { held } = found;
      const seen = held?.split(",") ?? [];
      this.#history.push({
        ...{ name: `${name}-read-${++this.#made}`, reads: { [key]: seen }, appends: {} },
        ...{ beganAt, doneAt: this.#clock.now() },
      });
      await this.#pause(integerBetween(this.#random, 0, 50));
      const own = `${name}-${++this.#made}`;
      const entry: ListTransaction = {
        ...{ name: own, reads: { [key]: seen }, appends: { [key]: own } },
        ...{ beganAt: this.#clock.now(), doneAt: undefined },
      };
      // A process that dies hears of nothing, and has perhaps appended it.
      const at = this.#history.push(entry) - 1;
      const outcome = await db
        .transaction({
          compares: [held === undefined ? version(key, "=", 0) : value(key, "=", held)],
          success: [put(key, [...seen, own].join())],
          failure: [],
        })
        .catch(() => ({ kind: "unknown" }) as const);
      this.#trace.record(name, outcome.kind, `${own} to ${key}`);
      const isDone = outcome.kind === "committed" && outcome.result.succeeded;
      if (isDone) this.#cover("appended");
      if (outcome.kind === "unknown") this.#cover("unknown");
      else this.#history[at] = isDone ? { ...entry, doneAt: this.#clock.now() } : nothing(entry);
    }
  }

  async #put(random: Random, link: SimulatedLink): Promise<void> {
    const db = createShardedKv({ groups: this.#clients(link), timeoutMs: 5_000 }, this.#world);
    const putOne = async (key: string): Promise<number | undefined> => {
      const outcome = await db.put(key, key).catch(() => ({ kind: "unknown" }) as const);
      if (outcome.kind !== "unknown") this.#isThere.set(key, outcome.kind === "committed");
      return outcome.kind === "committed" ? outcome.result.revision : undefined;
    };
    const deleteOne = async (key: string): Promise<void> => {
      this.#isThere.delete(key);
      const outcome = await db.delete(key).catch(() => ({ kind: "unknown" }) as const);
      if (outcome.kind !== "unknown") this.#isThere.set(key, outcome.kind !== "committed");
      if (outcome.kind === "committed") this.#cover("deleted");
    };
    for (let round = 0; !this.#isHealed; round++) {
      const keys = [1, 2, 3].map((at) => `${pick(random, KEYS)}/${round}/${at}`);
      const [first, ...others] = await Promise.all(keys.map(putOne));
      if (first !== undefined && others.includes(first)) this.#cover("put together");
      await this.#pause(integerBetween(random, 1, 1_000));
      const there = [...this.#isThere].filter(([, isThere]) => isThere);
      if (there.length > 0) await deleteOne(pick(random, there)[0]);
    }
  }

  async #manage(name: string, link: SimulatedLink): Promise<void> {
    const admin = createShardAdmin({ groups: this.#clients(link) }, this.#world);
    while (!this.#isHealed && !link.isDead) {
      const key = pick(this.#random, KEYS);
      const what = pick(this.#random, ["move", "move", "move", "split", "merge", "tidy"]);
      this.#trace.record(name, what, key);
      try {
        if (what === "move") {
          this.#moving.add(link);
          const { kind } = await admin.move(key, { to: pick(this.#random, GROUPS) });
          this.#cover(kind);
        } else if (what === "split") {
          if (await admin.split(key)) this.#cover("split");
        } else if (what === "merge") {
          if (await admin.merge(key)) this.#cover("merged");
        } else {
          await admin.tidy({ endsMoves: this.#random.next() < 0.5 });
        }
      } catch (error) {
        const { code } = error as { readonly code?: string };
        if (code === undefined) this.#violation ??= error as Error;
      }
      this.#moving.delete(link);
      await this.#pause(integerBetween(this.#random, 1, 1_000));
    }
  }

  /**
   * After each write: no key is served by two groups, no group says two things of a key, and no copy is dropped whose
   * move can still decide. Some movers die as soon as it is decided that a range moves.
   */
  #look(): void {
    const said = [...this.#groups].flatMap(([group, { machine }]) =>
      saidBy(machine).map((each) => ({ ...each, group })),
    );
    const decided = said.find(({ state, id }) => state === "moved" && !this.#decided.has(id));
    if (decided) {
      this.#decided.add(decided.id);
      if (this.#random.next() < 0.1 && !this.#isHealed) {
        for (const link of this.#moving) link.isDead = true;
      }
    }
    for (const [at, next] of said.entries()) {
      const one = said[at - 1];
      if (one?.group !== next.group || areApart(one, next)) continue;
      const both = `${one.state} and ${next.state}`;
      this.#violation ??= new Error(`${one.group} has ranges that overlap: ${both}`);
    }
    for (const { group, id } of this.#imports) {
      const sides = said.filter((each) => each.id === id);
      if (sides.length === 0 || sides.some((each) => each.group === group)) continue;
      this.#violation ??= new Error(`${group} has dropped the copy of a move that goes on`);
    }
    this.#imports = said.filter(({ state }) => state === "importing");
    const served = said.filter(({ state }) => state === "serving");
    for (const key of KEYS) {
      const by = served.filter(({ start, end }) => key >= start && (end === "" || key < end));
      if (by.length < 2) continue;
      const who = by.map(({ group }) => group).join(" and ");
      this.#violation ??= new Error(`${who} serve ${key} at the same time`);
    }
  }

  async #check(): Promise<void> {
    const groups = this.#clients(this.#link(true));
    const db = createShardedKv({ groups }, this.#world);
    // Whoever needs a key ends the move that has it, and no tidying is needed for that.
    for (const key of KEYS) await this.#clock.until(db.get(key));
    const admin = createShardAdmin({ groups }, this.#world);
    await this.#clock.until(admin.tidy({ endsMoves: true }));
    const reading = async (): Promise<Map<string, readonly string[]>> => {
      const lists = new Map<string, readonly string[]>();
      for await (const { key, value: held } of db.scan(withPrefix(""))) {
        lists.set(utf8(key), utf8(held).split(","));
        await this.#pause(0); // the clock waits for so many promises only
      }
      return lists;
    };
    const lists = await this.#clock.until(reading());
    checkLists(this.#history, new Map([...lists].filter(([key]) => KEYS.includes(key))));
    for (const [key, isThere] of this.#isThere) {
      if (lists.has(key) === isThere) continue;
      throw new Error(`${key} ${isThere ? "is lost" : "is there, though rejected or deleted"}`);
    }
    const held = [...this.#groups.values()].reduce((sum, { machine }) => sum + keysIn(machine), 0);
    if (held !== lists.size) {
      throw new Error(`${held - lists.size} keys are left of moves that are over`);
    }
  }

  #clients(link: SimulatedLink): Readonly<Record<string, GroupKv>> {
    return Object.fromEntries([...this.#groups].map(([name, group]) => [name, group.client(link)]));
  }

  #link(isGood: boolean): SimulatedLink {
    const random = this.#random.fork(`link ${this.#links.size} ${this.#clock.now()}`);
    const parts = { random, clock: this.#clock, weather: this.#weather };
    const link = new SimulatedLink(
      parts,
      () => true,
      (what) => this.#count("network", what),
    );
    if (isGood || this.#isHealed) link.heal();
    else this.#links.add(link);
    return link;
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#clock.setTimer(ms, resolve));
  }

  #count(node: string, fault: string): void {
    this.#trace.record(node, fault, "");
    this.#trace.count(fault);
  }

  #cover(name: string): void {
    this.#coverage[name] = (this.#coverage[name] ?? 0) + 1;
  }
}

/** It was surely not done. */
function nothing({ name, beganAt }: ListTransaction): ListTransaction {
  return { name, reads: {}, appends: {}, beganAt, doneAt: undefined };
}

function keysIn(machine: SimulatedGroup["machine"]): number {
  const command = encodeCommand({ kind: "range", ...keysBetween("", ""), countOnly: true });
  const found = decodeResult(machine.query(command));
  return found.kind === "range" ? found.count : Number.NaN;
}

function saidBy(machine: SimulatedGroup["machine"]) {
  const command = encodeCommand({ kind: "range", ...ownershipsUpTo() });
  const said = decodeResult(machine.query(command));
  if (said.kind !== "range") throw new Error(`a store answered ${said.kind}`);
  return said.kvs.map(({ key, value: record }) => ({
    ...decodeOwnership(record),
    start: startOf(key),
  }));
}

const target: SimulationTarget = {
  name: "sharding",
  coverage: COVERAGE,
  run: async (seed: string | number, _options: TargetOptions) => new ShardingRun(seed).run(),
};

export default target;
