import type { Key } from "@quorate/consistent-hashing";
import type { Random } from "@quorate/runtime";
import { KeyedLanes, type Place, type PlacedLane } from "./keyed-lanes.ts";
import type { Candidates, Chooser, KeyedChooser } from "./policy.ts";
import { priorityLoads } from "./priority-loads.ts";

/** The options that divide requests among priorities and zones. See `LoadBalancerOptions`. */
export interface LaneOptions {
  readonly overprovisioningFactor?: number;
  readonly panicThresholdPercent?: number;
  readonly localZone?: string;
}

/** The state of an endpoint that determines whether it is a candidate. */
export interface LaneMember {
  readonly slot: number;
  readonly weight: number;
  readonly priority: number;
  readonly zone: string | undefined;
  readonly healthy: boolean;
  /** Whether the endpoint has lost the preference of its zone or priority. */
  readonly failing: boolean;
  /** False if the circuit breaker blocks requests. Such an endpoint is never picked. */
  readonly usable: boolean;
  /** False if the endpoint is ejected and its last connection was refused or reset. */
  readonly reachable: boolean;
}

interface LanePlan extends PlacedLane {
  readonly name: string;
}

interface Layout {
  /** The lanes that have candidates, before failing endpoints have moved. */
  readonly occupied: readonly LanePlan[];
  readonly plans: readonly LanePlan[];
  /** The plans that get requests. */
  readonly active: readonly LanePlan[];
  readonly panic: boolean;
}

interface Lane {
  readonly name: string;
  readonly candidates: Candidates;
  readonly chooser: Chooser;
  /** Brought up to date by the first request with a key, so that other traffic builds no table. */
  table: KeyedChooser | undefined;
  /** The sum of the shares of this lane and all earlier ones, from 0 to 1. */
  readonly cumulativeShare: number;
}

/** Short ejections of more endpoints would rebuild the lanes all the time. */
const MAX_REPLACEABLE = 16;

/**
 * Divides requests among lanes. A lane is the set of candidates of one priority and zone, with its
 * own chooser. The lanes are rebuilt after every change of health.
 */
export class Lanes {
  readonly #createChooser: () => Chooser;
  readonly #createTable: () => KeyedChooser;
  readonly #random: Random;
  readonly #options: LaneOptions;
  readonly #choosers = new Map<string, Chooser>();
  readonly #tables = new Map<string, KeyedChooser>();
  readonly #keyed: KeyedLanes;
  #members: readonly LaneMember[] = [];
  #lanes: readonly Lane[] = [];
  /** The candidates that receive requests, followed by the standby groups in order of priority. */
  candidateGroups: readonly (readonly number[])[] = [];
  /** All slots that a retry may use: the candidates and, unless panic mode is off, the others. */
  retrySlots: readonly number[] = [];
  panic = false;
  /** Whether the last lane has only failing endpoints. */
  isLastFailing = false;
  /** Whether zones or priorities may put some endpoints before others. */
  hasPreference = false;
  /** The failing endpoints before the last lane, for which their own or a later lane has a working one. */
  replaceable: ReadonlySet<number> = new Set();

  constructor(
    createChooser: () => Chooser,
    createTable: () => KeyedChooser,
    random: Random,
    options: LaneOptions,
  ) {
    this.#keyed = new KeyedLanes(createTable);
    this.#createTable = createTable;
    this.#createChooser = createChooser;
    this.#random = random;
    this.#options = options;
  }

  get isEmpty(): boolean {
    return this.#lanes.length === 0;
  }

  /** Picks a lane at random, weighted by share. Must not be called while `isEmpty` is true. */
  choose(): Chooser {
    const lanes = this.#lanes;
    if (lanes.length === 1) return (lanes[0] as Lane).chooser;
    const uniform = this.#random.next();
    for (const lane of lanes) if (uniform < lane.cumulativeShare) return lane.chooser;
    return (lanes.at(-1) as Lane).chooser;
  }

  /** Same as `choose`, but the key determines the lane. */
  chooseFor(key: Key): KeyedChooser {
    const lanes = this.#lanes;
    return this.#tableOf(lanes[lanes.length === 1 ? 0 : this.#keyed.laneOf(key)] as Lane);
  }

  /** Returns an accepted slot from the key's lane, or -1. */
  pickAmong(key: Key, accepts: (slot: number) => boolean): number {
    return this.chooseFor(key).pickAmong(key, accepts);
  }

  /** Same as `pickAmong`, in the lane that the key would have if these slots were ejected. */
  pickWithout(down: readonly number[], key: Key, accepts: (slot: number) => boolean): number {
    // The outage is not certain yet, so it must not bring in unhealthy endpoints through panic mode.
    const members = this.#members.map((member) =>
      down.includes(member.slot) || !(member.healthy || this.panic)
        ? { ...member, healthy: false, usable: false }
        : member,
    );
    const plan = this.#keyed.laneAmong(this.#layOut(members).active, key);
    if (!plan) return -1;
    const slots = new Set(plan.slots);
    const current = this.#lanes.find(({ name }) => name === plan.name);
    const table = current ? this.#tableOf(current) : this.#keyed.tableOf(plan.place);
    return table.pickAmong(key, (slot) => slots.has(slot) && accepts(slot));
  }

  /** @param retryOnly Unhealthy endpoints that do not count toward any share. */
  rebuild(members: readonly LaneMember[], retryOnly: readonly LaneMember[]): void {
    const { panicThresholdPercent, localZone } = this.#options;
    const { occupied, plans, active, panic } = this.#layOut(members);
    this.#members = members;
    this.panic = panic;
    this.hasPreference =
      localZone !== undefined || members.some(({ priority }) => priority !== members[0]!.priority);
    const failing = failingSlots(members);
    const lastWorking = occupied.findLastIndex(({ slots }) =>
      slots.some((slot) => !failing.has(slot)),
    );
    this.isLastFailing = lastWorking < occupied.length - 1;
    const earlier = occupied
      .slice(0, -1)
      .flatMap(({ slots }, at) => (at <= lastWorking ? slots : []));
    const replaceable = earlier.filter((slot) => failing.has(slot));
    this.replaceable = new Set(replaceable.length <= MAX_REPLACEABLE ? replaceable : []);
    const standby = plans.filter(({ share }) => share === 0).map(({ slots }) => slots);
    this.candidateGroups = [active.flatMap(({ slots }) => slots), ...standby];
    const others = panicThresholdPercent === 0 ? [] : [...members, ...retryOnly];
    const usable = slotsOf(others.filter((member) => member.usable));
    this.retrySlots = [...new Set([...this.candidateGroups.flat(), ...usable])];
    this.#activate(active);
    this.#keyed.update(active);
  }

  #layOut(members: readonly LaneMember[]): Layout {
    const { overprovisioningFactor = 1.4, panicThresholdPercent } = this.#options;
    const priorities = [...new Set(members.map(({ priority }) => priority))].sort((a, b) => a - b);
    const groups = priorities.map((priority) => members.filter((m) => m.priority === priority));
    const health = groups.map((group) => ({
      healthy: group.filter((member) => member.healthy).length,
      total: group.length,
    }));
    // By default, panic mode starts only when no endpoint is healthy.
    const threshold = panicThresholdPercent ?? (members.some(({ healthy }) => healthy) ? 0 : 100);
    const loads = priorityLoads(health, overprovisioningFactor, threshold);
    const byHealth = loads.flatMap(({ percent, panic }, at) =>
      this.#splitByZone(groups[at] as readonly LaneMember[], panic).map((plan) => ({
        ...plan,
        name: `${priorities[at]}/${plan.name}`,
        share: (plan.share * percent) / 100,
      })),
    );
    const occupied = byHealth.filter(({ slots }) => slots.length > 0);
    const plans = spillOver(occupied, failingSlots(members), overprovisioningFactor);
    const active = plans.filter(({ slots, share }) => slots.length > 0 && share > 0);
    return {
      occupied,
      plans,
      active,
      panic: loads.some(({ panic, percent }) => panic && percent > 0),
    };
  }

  readonly #isLocal = ({ zone }: LaneMember): boolean =>
    zone !== undefined && zone === this.#options.localZone;

  /** The local zone gets all requests while factor × healthy / total is at least 1. */
  #splitByZone(group: readonly LaneMember[], panic: boolean): readonly LanePlan[] {
    const { overprovisioningFactor = 1.4 } = this.#options;
    // Each priority has three places: 0 is all its endpoints, 1 the local zone, and 2 the others.
    const placeOf = (part: number, members: readonly LaneMember[]): Place => ({
      id: 3 * group[0]!.priority + part,
      members,
    });
    if (panic)
      return [
        { name: "all", place: placeOf(0, group), slots: slotsOf(panicCandidates(group)), share: 1 },
      ];
    const partOf = (part: number, members: readonly LaneMember[]): Omit<PlacedLane, "share"> => ({
      place: placeOf(part, members),
      slots: slotsOf(members.filter(({ healthy }) => healthy)),
    });
    const local = partOf(1, group.filter(this.#isLocal));
    const others = partOf(
      2,
      group.filter((member) => !this.#isLocal(member)),
    );
    if (local.slots.length === 0) return [{ name: "all", ...others, share: 1 }];
    if (others.slots.length === 0) return [{ name: "all", ...local, share: 1 }];
    const share = Math.min(
      1,
      (overprovisioningFactor * local.slots.length) / local.place.members.length,
    );
    return [
      { name: "local", ...local, share },
      { name: "others", ...others, share: 1 - share },
    ];
  }

  /** A lane that existed before reuses its chooser, so round robin continues where it was. */
  #activate(plans: readonly LanePlan[]): void {
    const total = plans.reduce((sum, { share }) => sum + share, 0);
    let cumulativeShare = 0;
    this.#lanes = plans.map(({ name, slots, share }) => {
      const chooser = this.#choosers.getOrInsertComputed(name, this.#createChooser);
      const candidates = { slots: Int32Array.from(slots), count: slots.length };
      chooser.update(candidates);
      cumulativeShare += share / total;
      return { name, candidates, chooser, table: undefined, cumulativeShare };
    });
  }

  #tableOf(lane: Lane): KeyedChooser {
    if (lane.table) return lane.table;
    const table = this.#tables.getOrInsertComputed(lane.name, this.#createTable);
    table.update(lane.candidates);
    return (lane.table = table);
  }
}

/**
 * A lane with too few working endpoints passes part of its share to the next lane. Its failing
 * endpoints move along, so that the policy treats them as it would without a preference, and
 * notices their recovery. The last lane that works passes nothing on.
 *
 * @param plans In order of preference.
 */
function spillOver(
  plans: readonly LanePlan[],
  failing: ReadonlySet<number>,
  factor: number,
): readonly LanePlan[] {
  const works = (slot: number): boolean => !failing.has(slot);
  const lastWorking = plans.findLastIndex(({ slots }) => slots.some(works));
  let passedSlots: readonly number[] = [];
  let passedShare = 0;
  return plans.map((plan, at) => {
    const slots = [...passedSlots, ...plan.slots];
    const share = passedShare + plan.share;
    const working = plan.slots.filter(works);
    const capacity = (factor * working.length) / plan.slots.length;
    let kept = { ...plan, slots, share };
    if (share > 0 && at < plans.length - 1) {
      if (at > lastWorking) kept = { ...plan, slots: [], share: 0 };
      else if (at < lastWorking && capacity < 1)
        kept = { ...plan, slots: working, share: share * capacity };
    }
    const keptSlots = new Set(kept.slots);
    passedSlots = slots.filter((slot) => !keptSlots.has(slot));
    passedShare = share - kept.share;
    return kept;
  });
}

/**
 * Panic mode spreads the load over unhealthy endpoints. An unreachable one cannot take any load, so
 * it is used only if no endpoint is reachable.
 */
function panicCandidates(group: readonly LaneMember[]): readonly LaneMember[] {
  const usable = group.filter((member) => member.usable);
  const reachable = usable.filter((member) => member.reachable);
  return reachable.length > 0 ? reachable : usable;
}

function failingSlots(members: readonly LaneMember[]): ReadonlySet<number> {
  return new Set(slotsOf(members.filter(({ failing }) => failing)));
}

function slotsOf(members: readonly LaneMember[]): number[] {
  return members.map(({ slot }) => slot);
}
