import { integerBetween, pick, type Random } from "@quorate/runtime";
import type { ExploredCluster, Sent } from "./explored-cluster.ts";

/** Maximum steps that one action may cause, in case the messages never end. */
const MAX_STEPS_PER_ACTION = 500;
const FAULTS = ["restarts", "compacts", "hands-over", "reconfigures", "times-out"] as const;

/** The further actions of a busy run. */
const FEATURES = [
  "reads",
  "reads",
  "compacts",
  "adds-learner",
  "adds-learner",
  "transfers",
  "waits",
  "sleeps",
  "suspects",
  "partitions",
  "releases",
] as const;

type Action = (typeof FAULTS)[number] | (typeof FEATURES)[number] | "proposes" | "ticks";

/** The messages of a campaign that are held: the votes, or what the winner sends or receives. */
type Cut = "votes" | "from leader" | "to leader" | "none";

/**
 * Generates a schedule with several campaigns. Uniformly random schedules rarely keep an old term
 * alive, because almost any message ends it. This one does so on purpose:
 *
 * - Former candidates and some of their voters, a minority in all, are *stale*. They receive no
 *   message of a later term than their own, but all others, and those of each other first.
 * - A campaign is usually cut short by holding back one part of its messages. A few other messages
 *   are held or duplicated at random.
 * - The held messages arrive after the last campaign, one at a time. Then the stale nodes time out.
 *
 * A *busy* run combines a random subset of all features, with many actions in each term.
 */
export class Adversary {
  readonly #cluster: ExploredCluster;
  readonly #random: Random;
  readonly #names: readonly string[];
  /** The requests and faults of this run. One that is listed twice is twice as frequent. */
  readonly #actions: readonly Action[];
  readonly #lossProbability: number;
  readonly #slowDiskProbability: number;
  /** The highest term that each stale node hears of. */
  readonly #horizons = new Map<string, number>();
  readonly #isBusy: boolean;
  /** The probability that an action comes before the next message in flight. */
  readonly #haste: number;
  /** The probability that a node crashes after a step that leaves a write pending. */
  readonly #crashProbability: number;
  readonly #batchProbability: number;
  /** The messages between these nodes and the others are held. */
  #separated: readonly string[] = [];
  /** The nodes whose snapshots and disk reads take long. */
  #slowTasks: readonly string[] = [];
  /** Messages in flight between stale nodes, and all others. */
  readonly #nearby: Sent[] = [];
  readonly #inFlight: Sent[] = [];
  #held: Sent[] = [];
  #holdProbability = 0;
  #slowDisks: readonly string[] = [];
  #isCut: (sent: Sent) => boolean = () => false;

  constructor(cluster: ExploredCluster, random: Random, isBusy: boolean) {
    this.#cluster = cluster;
    this.#random = random;
    this.#names = [...cluster.nodes.keys()];
    this.#isBusy = isBusy;
    const optional = isBusy ? [...FAULTS, ...FEATURES] : FAULTS;
    this.#actions = [
      "proposes",
      "proposes",
      "ticks",
      ...optional.filter(() => this.#chance(isBusy ? 0.55 : 0.25)),
    ];
    this.#haste = isBusy ? pick(random, [0.02, 0.1, 0.3]) : 0.01;
    this.#crashProbability = isBusy ? pick(random, [0, 0.01, 0.04]) : 0;
    this.#batchProbability = isBusy ? pick(random, [0, 0, 0.2]) : 0;
    this.#lossProbability = pick(random, [0, 0, 0, 0.1]);
    this.#slowDiskProbability = pick(random, isBusy ? [0, 0.3, 0.7] : [0, 0, 0.3]);
  }

  run(): void {
    if (this.#isBusy) this.#campaign("none");
    for (let rounds = this.#isBusy ? 1 : pick(this.#random, [1, 1, 2]); rounds > 0; rounds--) {
      this.#horizons.clear();
      for (let left = pick(this.#random, [1, 2, 2, 2, 3]); left > 0; left--) {
        const cut = pick<Cut>(this.#random, ["votes", "from leader", "to leader", "none"]);
        this.#leaveBehind(this.#campaign(cut));
      }
      this.#campaign("none");
      this.#release();
    }
  }

  /** Makes the nodes that are not stale lose their leader, and returns the one that campaigns. */
  #campaign(cut: Cut): string {
    this.#holdProbability = pick(this.#random, [0, 0.1, 0.5]);
    this.#slowDisks = this.#names.filter(() => this.#chance(this.#slowDiskProbability));
    this.#slowTasks = this.#names.filter(() => this.#chance(this.#slowDiskProbability));
    this.#separated = [];
    const current = this.#names.filter((id) => !this.#horizons.has(id));
    for (const id of current) {
      this.#stepDown(id);
      this.#run(id, `${id} suspects`);
      // Lets the lease expire. The node's own pre-vote is lost.
      if (this.#cluster.history.setup.leases && this.#chance(0.8))
        this.#cluster.run(`${id} times-out`);
    }
    const voters = current.filter((id) => this.#cluster.nodes.get(id)!.conditions!.isElectable);
    const candidate = pick(this.#random, voters.length > 0 ? voters : current);
    const node = this.#cluster.nodes.get(candidate)!;
    const { term } = node;
    const share = pick(this.#random, [0.7, 1, 1]);
    const isPart = ({ from, to }: Sent): boolean => {
      if (cut === "votes") return to === candidate && node.term > term;
      return cut !== "none" && node.isLeader && (cut === "to leader" ? to : from) === candidate;
    };
    this.#isCut = (sent) => isPart(sent) && this.#chance(share);
    this.#run(candidate, `${candidate} times-out`);
    if (this.#isBusy && this.#chance(0.6)) this.#act(0);
    this.#act(integerBetween(this.#random, 1, this.#isBusy && cut === "none" ? 40 : 4));
    this.#isCut = () => false;
    return candidate;
  }

  /** Usually makes a candidate stale, and sometimes another node with it. */
  #leaveBehind(candidate: string): void {
    const { term } = this.#cluster.nodes.get(candidate)!;
    const others = this.#chance(0.6) ? [pick(this.#random, this.#names)] : [];
    for (const id of this.#chance(0.9) ? [candidate, ...others] : others) {
      if (this.#horizons.has(id)) continue;
      const isFull = 2 * (this.#horizons.size + 1) >= this.#names.length;
      if (isFull && id !== candidate) continue;
      if (isFull) this.#horizons.delete(pick(this.#random, [...this.#horizons.keys()]));
      this.#horizons.set(id, term);
    }
  }

  #release(): void {
    const held = this.#held;
    this.#held = [];
    const { latestTerm, cover } = this.#cluster.history;
    // Messages of stale nodes can change the most, so the others are more often lost.
    const lucky = this.#names.filter((id) => this.#chance(this.#horizons.has(id) ? 0.6 : 0.05));
    const due = held.filter(({ from, to }) => lucky.includes(from) || lucky.includes(to));
    while (due.length > 0) {
      const sent = this.#takeAny(due);
      if (sent.term > 0 && sent.term < latestTerm) cover("messages of an earlier term released");
      this.#deliver(sent);
      this.#act(0);
    }
    this.#act(integerBetween(this.#random, 1, 3));
    for (const stale = [...this.#horizons.keys()]; stale.length > 0; this.#act(0)) {
      this.#timeOut(this.#takeAny(stale));
    }
  }

  /** Delivers the messages in flight in random order, with `count` actions among or after them. */
  #act(count: number): void {
    for (let steps = 0, left = count; steps < MAX_STEPS_PER_ACTION * (count + 1); steps++) {
      const next = this.#nearby.length > 0 ? this.#nearby : this.#inFlight;
      const writing = this.#slowDisks.filter((id) => this.#cluster.nodes.get(id)!.pendingWrites);
      const working = this.#slowTasks.filter((id) => this.#taskOf(id));
      if (working.length > 0 && this.#chance(next.length === 0 ? 0.3 : 0.02)) {
        const id = pick(this.#random, working);
        this.#run(id, `${id} ${this.#chance(0.1) ? "fails-sending" : this.#taskOf(id)}`);
      } else if (writing.length > 0 && this.#chance(next.length === 0 ? 0.7 : 0.02)) {
        const id = pick(this.#random, writing);
        this.#run(id, `${id} writes`);
      } else if (left > 0 && (next.length === 0 || this.#chance(this.#haste))) {
        left--;
        this.#perform(pick(this.#random, this.#actions));
      } else if (next.length > 0) {
        this.#deliver(this.#takeAny(next));
      } else {
        return;
      }
    }
  }

  #perform(action: Action): void {
    const any = pick(this.#random, this.#names);
    switch (action) {
      case "times-out":
        return this.#timeOut(any);
      case "restarts":
      case "suspects":
      case "sleeps":
        return this.#run(any, `${any} ${action}`);
      case "partitions":
        this.#separated = this.#separated.length > 0 ? [] : this.#someWith(any, 0.2);
        return;
      case "releases":
        for (let left = Math.min(this.#held.length, 8); left > 0; left--)
          this.#inFlight.push(this.#takeAny(this.#held));
        return;
      case "compacts":
      case "waits":
        for (const id of this.#someWith(any, this.#isBusy ? 0.5 : 0))
          this.#request(id, action, any);
        return;
      default:
        for (const [id, node] of this.#cluster.nodes) {
          // The other nodes must reject the request.
          if (node.isLeader || (this.#isBusy && id === any)) this.#request(id, action, any);
        }
    }
  }

  #request(id: string, action: Action, other: string): void {
    const words: (string | number)[] = [id, action];
    if (action === "compacts") words.push(pick(this.#random, [0, 0, 1, 3]));
    if (action === "transfers") words.push(other);
    if (action === "adds-learner") words.push(pick(this.#random, [other, this.#names.at(-1)!]));
    if (action === "reconfigures") {
      const voters = this.#someWith(other, this.#random.next());
      words.push(Array.from({ length: voters.length }, () => this.#takeAny(voters)).join());
      if (this.#chance(0.3)) words.push("force");
    }
    this.#run(id, words.join(" "));
  }

  #crashWhileWriting(id: string): void {
    while (this.#chance(0.65)) this.#cluster.run(`${id} stores`);
    this.#run(id, `${id} restarts`);
  }

  #someWith(one: string, share: number): string[] {
    return this.#names.filter((name) => name === one || this.#chance(share));
  }

  #taskOf(id: string): string | undefined {
    const { hasTasks, isSendingSnapshot } = this.#cluster.nodes.get(id)!;
    if (hasTasks) return "finishes";
    return isSendingSnapshot ? "ends-sending" : undefined;
  }

  #timeOut(id: string): void {
    this.#stepDown(id);
    this.#run(id, `${id} times-out`);
  }

  /** A leader steps down after two timeouts without a response. Its heartbeats are lost. */
  #stepDown(id: string): void {
    for (let count = 0; count < 2 && this.#cluster.nodes.get(id)!.isLeader; count++) {
      this.#cluster.run(`${id} times-out`);
    }
  }

  #deliver({ to, term, step }: Sent): void {
    const isBeyondHorizon = term > (this.#horizons.get(to) ?? Infinity);
    if (!isBeyondHorizon && !this.#chance(this.#lossProbability)) this.#run(to, step);
  }

  /** Runs a step of node `id`, and its tasks and writes unless they are slow. */
  #run(id: string, step: string): void {
    const node = this.#cluster.nodes.get(id)!;
    if (this.#chance(this.#batchProbability) && this.#inFlight.some(({ to }) => to === id)) {
      for (const sent of this.#cluster.run(`${id} batches`)) this.#route(sent);
    }
    for (const sent of this.#cluster.run(step)) this.#route(sent);
    // A machine is rarely ahead of its disk, so that moment gets more of the crashes.
    const risk = this.#crashProbability * (node.disk.holds(node.applied.index) ? 1 : 8);
    if (node.pendingWrites > 0 && this.#chance(risk)) return this.#crashWhileWriting(id);
    const task = this.#taskOf(id);
    if (task && !this.#slowTasks.includes(id)) this.#run(id, `${id} ${task}`);
    if (node.pendingWrites > 0 && !this.#slowDisks.includes(id)) this.#run(id, `${id} writes`);
  }

  #route(sent: Sent): void {
    const isCut =
      this.#isCut(sent) ||
      this.#separated.includes(sent.from) !== this.#separated.includes(sent.to);
    const isHeld = isCut || this.#chance(this.#holdProbability);
    if (isHeld) this.#held.push(sent);
    if (isCut || (isHeld && this.#chance(0.1))) return; // Otherwise it is held as a duplicate.
    const isNearby = this.#horizons.has(sent.from) && this.#horizons.has(sent.to);
    (isNearby ? this.#nearby : this.#inFlight).push(sent);
  }

  #takeAny<T>(items: T[]): T {
    return items.splice(Math.floor(this.#random.next() * items.length), 1)[0]!;
  }

  #chance(probability: number): boolean {
    return this.#random.next() < probability;
  }
}
