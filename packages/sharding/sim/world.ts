import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { Trace } from "@quorate/simulation";
import { type LinkWeather, SimulatedLink } from "@quorate/test-kit/simulated-link";
import { isOwner, overlaps, type Ownership } from "../src/core/ownership.ts";
import {
  createShardAdmin,
  createShardedKv,
  type GroupKv,
  type ShardAdmin,
  type ShardedKv,
} from "../src/index.ts";
import { SimulatedGroup } from "./simulated-group.ts";

export const GROUPS: readonly string[] = ["g1", "g2", "g3"];
export const KEYS: readonly string[] = ["a", "b", "c", "d", "e", "f"];
export const TIMEOUT_MS = 5_000;
export const COVERAGE: readonly string[] = [
  "moved",
  "given-up",
  "split",
  "merged",
  "drained",
  "adopted",
  "kept by a tidy with a stale list",
  "no-space",
  "leased",
  "crashed in a move",
  "appended",
  "unknown",
  "batched",
  "deleted",
];

const never = (): Promise<never> => new Promise(() => {});
/** A store that holds no range and never responds. */
const SILENT = { range: never, read: never, transaction: never } as unknown as GroupKv;

/** The stores, the network and the clock of one run, and the invariants on the records. */
export class World {
  readonly clock: VirtualClock = new VirtualClock();
  readonly random: Random;
  readonly coverage: Record<string, number> = Object.fromEntries(COVERAGE.map((name) => [name, 0]));
  readonly trace: Trace = new Trace(() => this.clock.now());
  readonly groups: ReadonlyMap<string, SimulatedGroup> = new Map(
    GROUPS.map((name) => [name, new SimulatedGroup(name, () => this.#checkRecords())]),
  );
  /** The links of the processes that are moving a range, or crashed while doing so. */
  readonly movers: Set<SimulatedLink> = new Set();
  violation: Error | undefined;
  isHealed = false;
  readonly #weather: LinkWeather;
  readonly #links: SimulatedLink[] = [];
  /** The records after the previous write. */
  #records: readonly Ownership[] = [];

  constructor(seed: string | number) {
    this.random = seededRandom(seed).fork("sharding");
    this.#weather = {
      lossProbability: pick(this.random, [0, 0.01, 0.05]),
      lateProbability: pick(this.random, [0, 0.01, 0.05]),
      maxLateMs: pick(this.random, [50, 2_000, 20_000]),
      maxLatencyMs: pick(this.random, [2, 20, 100]),
    };
  }

  group(name: string): SimulatedGroup {
    return this.groups.get(name)!;
  }

  admin(link: SimulatedLink, names: readonly string[] = GROUPS): ShardAdmin {
    return createShardAdmin({ groups: this.#clients(link, names) }, { clock: this.clock });
  }

  /** Every client also knows a silent store, which must never delay it. */
  db(link: SimulatedLink): ShardedKv {
    const groups = { silent: SILENT, ...this.#clients(link, GROUPS) };
    return createShardedKv({ groups, timeoutMs: TIMEOUT_MS }, { clock: this.clock });
  }

  link(overrides: Partial<LinkWeather> = {}): SimulatedLink {
    const random = this.random.fork(`link ${this.#links.length}`);
    const link = new SimulatedLink(
      { random, clock: this.clock, weather: { ...this.#weather, ...overrides } },
      () => true,
      (fault) => this.countFault("network", fault),
    );
    if (this.isHealed) link.heal();
    this.#links.push(link);
    return link;
  }

  heal(): void {
    this.isHealed = true;
    for (const link of this.#links) link.heal();
    for (const group of this.groups.values()) group.apply({ kind: "disarm" });
  }

  /** Runs a process, and pauses, kills and restarts it until the run heals. */
  async supervise(name: string, work: (link: SimulatedLink) => Promise<void>): Promise<void> {
    while (!this.isHealed) {
      const link = this.link();
      void work(link);
      await this.sleep(pick(this.random, [300, 3_000, 30_000]));
      if (!this.isHealed && this.random.next() < 0.3) {
        this.countFault(name, "paused process");
        const pauseMs = integerBetween(this.random, 1, 5_000);
        link.pausedUntilMs = this.clock.now() + pauseMs;
        await this.sleep(pauseMs + 3_000, pauseMs);
      }
      if (this.isHealed) return;
      this.countFault(name, "dead process");
      if (this.movers.has(link)) this.cover("crashed in a move");
      link.isDead = true;
    }
  }

  /** Waits for a random time. */
  sleep(maxMs: number, minMs = 0): Promise<void> {
    const ms = integerBetween(this.random, minMs, maxMs);
    return new Promise((resolve) => void this.clock.setTimer(ms, resolve));
  }

  countFault(node: string, fault: string): void {
    this.trace.record(node, fault, "");
    this.trace.count(fault);
  }

  cover(name: string): void {
    this.coverage[name] = (this.coverage[name] ?? 0) + 1;
  }

  fail(message: string): void {
    this.violation ??= new Error(message);
  }

  #clients(link: SimulatedLink, names: readonly string[]): Record<string, GroupKv> {
    return Object.fromEntries(names.map((name) => [name, this.group(name).client(link)]));
  }

  /** Runs after every write. It also kills some movers at the moment of their decision. */
  #checkRecords(): void {
    const previous = this.#records;
    const records = [...this.groups.values()].flatMap((group) => group.records());
    this.#records = records;
    for (const [at, a] of records.entries()) {
      for (const b of records.slice(at + 1).filter((other) => overlaps(a, other))) {
        if (a.group === b.group) this.fail(`${a.group} has overlapping records`);
        if (isOwner(a) && isOwner(b)) this.fail(`${a.group} and ${b.group} own the same keys`);
      }
    }
    for (const { id, group, state } of previous) {
      const sides = records.filter((record) => record.id === id);
      if (sides.length === 0 || sides.some((record) => record.group === group)) continue;
      if (state === "importing") this.fail(`${group} dropped the copy of a move in progress`);
      if (state === "moved" && sides[0]?.state === "importing") {
        this.fail(`${group} dropped a range that its target does not serve yet`);
      }
    }
    const isNewDecision = ({ id, state }: Ownership): boolean =>
      state === "moved" && previous.some((record) => record.id === id && record.state === "frozen");
    if (records.some(isNewDecision) && !this.isHealed && this.random.next() < 0.1) {
      for (const link of this.movers) link.isDead = true;
    }
  }
}
