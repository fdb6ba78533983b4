import { integerBetween, pick, type Random } from "@quorate/runtime";
import type { Trace } from "@quorate/simulation";
import { CORE_DEFAULTS, type Envelope, type SynodCluster } from "../test/synod-cluster.ts";
import type { SynodSafety } from "./synod-safety.ts";

/** Maximum number of messages in flight. Beyond it, messages are dropped. */
const MAX_IN_FLIGHT = 60;

const LONGEST_BACKOFF_MS = CORE_DEFAULTS.maxBackoffMs;

/** The kinds of step. Their weights are generated for each run. */
type Step = "deliver" | "tick" | "write" | "propose" | "crash" | "wipe" | "cut" | "ballot";

/** An adversarial scheduler: any message, write, tick or crash may come next. */
export class SynodSchedule {
  readonly #cluster: SynodCluster;
  readonly #safety: SynodSafety;
  readonly #random: Random;
  readonly #trace: Trace;
  readonly #mayWipe: (id: string) => boolean;
  readonly #weights: readonly (readonly [Step, number])[];
  readonly #lossProbability: number;
  readonly #duplicationProbability: number;
  readonly #maxOvertaken: number;
  /** The probability that a message on a blocked link is delayed rather than dropped. */
  readonly #lateness: number;
  readonly #maxTickMs: number;
  /** Whether this run wipes disks. */
  readonly #wipes: boolean;
  readonly #proposers: readonly string[];
  /** Blocked links, as "from→to". */
  #blocked: ReadonlySet<string> = new Set();
  #proposals = 0;

  constructor(
    cluster: SynodCluster,
    safety: SynodSafety,
    random: Random,
    trace: Trace,
    mayWipe: (id: string) => boolean,
  ) {
    this.#cluster = cluster;
    this.#safety = safety;
    this.#random = random;
    this.#trace = trace;
    this.#mayWipe = mayWipe;
    this.#lossProbability = pick(random, [0, 0.05, 0.3]);
    this.#duplicationProbability = pick(random, [0, 0.1, 0.3]);
    this.#maxOvertaken = pick(random, [0, 8, 40]);
    this.#lateness = pick(random, [0, 0.9]);
    this.#maxTickMs = pick(random, [20, 80, 250]);
    this.#proposers = cluster.nodes.slice(0, pick(random, [1, 2, 2, cluster.nodes.length]));
    this.#wipes = random.next() < 0.5;
    this.#weights = [
      ["deliver", 50],
      ["tick", pick(random, [5, 20, 40])],
      ["write", pick(random, [5, 20, 40])],
      ["propose", pick(random, [2, 10])],
      ["crash", pick(random, [0, 1, 4, 10])],
      ["wipe", this.#wipes ? pick(random, [0.5, 2]) : 0],
      ["cut", pick(random, [0, 0.5, 2])],
      ["ballot", pick(random, [0, 1, 5])],
    ];
  }

  /** Runs one step and returns the affected node. */
  step(): string {
    const id = pick(this.#random, this.#cluster.nodes);
    switch (this.#randomStep()) {
      case "deliver":
        return this.#deliver() ?? id;
      case "tick":
        this.#trace.record(id, "tick", "");
        this.#cluster.tick(id, integerBetween(this.#random, 1, this.#maxTickMs));
        return id;
      case "write":
        this.#trace.record(id, "written", "");
        this.#cluster.completeWrites(id, 1);
        return id;
      case "propose":
        return this.propose(pick(this.#random, this.#proposers));
      case "crash":
        return this.#lose(id, "crash", () => this.#cluster.boot(id));
      case "wipe":
        return this.#mayWipe(id) ? this.#lose(id, "wipe", () => this.#cluster.wipe(id)) : id;
      case "cut":
        this.#cut();
        return id;
      case "ballot":
        return this.#partialBallot(id);
    }
  }

  propose(id: string): string {
    const value = `v${++this.#proposals}`;
    this.#trace.record(id, "propose", value);
    this.#safety.proposed(value);
    this.#cluster.propose(id, value);
    return id;
  }

  /**
   * Restarts a proposer and runs part of a ballot, with changing connectivity. Repeating this
   * leaves the acceptors with different values from different ballots.
   */
  #partialBallot(proposer: string): string {
    this.#restart(proposer);
    this.#trace.record(proposer, "ballot", "");
    this.#trace.count("ballot cut short");
    // Messages in flight are either delayed or dropped.
    if (this.#random.next() < 0.5) this.#cluster.network.length = 0;
    this.propose(proposer);
    this.#connectSubset(proposer);
    this.#deliverSome(proposer);
    this.#connectSubset(proposer);
    this.#deliverSome(proposer);
    return proposer;
  }

  /** Connects the proposer with a random subset of the nodes, usually a quorum. */
  #connectSubset(proposer: string): void {
    const { nodes } = this.#cluster;
    const connected = nodes.filter((id) => id === proposer || this.#random.next() < 0.6);
    this.#blocked = new Set(
      nodes.flatMap((from) =>
        nodes
          .filter((to) => !connected.includes(from) || !connected.includes(to))
          .map((to) => `${from}→${to}`),
      ),
    );
  }

  #deliverSome(proposer: string): void {
    const most = 4 * this.#cluster.nodes.length;
    for (let left = integerBetween(this.#random, 0, most); left > 0; left--) {
      const to = this.#deliver();
      // With no messages in flight, the proposer was preempted and is backing off.
      if (to === undefined) this.#cluster.tick(proposer, LONGEST_BACKOFF_MS);
      else if (this.#random.next() < 0.8) this.#cluster.completeWrites(to);
      this.#safety.check(to ?? proposer);
      if (this.#random.next() < 0.5) this.#cluster.completeWrites(proposer);
    }
  }

  /** Restarts a node, occasionally with a wiped disk. */
  #restart(id: string): void {
    if (this.#wipes && this.#random.next() < 0.1 && this.#mayWipe(id)) {
      this.#lose(id, "wipe", () => this.#cluster.wipe(id));
    } else {
      this.#lose(id, "crash", () => this.#cluster.boot(id));
    }
  }

  #lose(id: string, kind: "crash" | "wipe", happen: () => void): string {
    const { pending } = this.#cluster.disk(id);
    if (pending.length > 0) this.#trace.count("crash between write and reply");
    this.#trace.record(id, kind, "");
    this.#trace.count(kind);
    happen();
    return id;
  }

  #deliver(): string | undefined {
    const { network } = this.#cluster;
    if (network.length === 0) return undefined;
    if (network.length > MAX_IN_FLIGHT) this.#drop(this.#take(network.length - 1));
    const envelope = this.#take(Math.min(this.#maxOvertaken, network.length - 1));
    const { from, to, message } = envelope;
    if (this.#random.next() < this.#duplicationProbability) {
      this.#trace.count("message duplicated");
      network.push(envelope);
    }
    if (this.#blocked.has(`${from}→${to}`)) return this.#delayOrDrop(envelope);
    if (this.#random.next() < this.#lossProbability) return this.#drop(envelope);
    this.#trace.record(to, `receive ${message.type}`, from);
    this.#cluster.deliver(envelope);
    return to;
  }

  #take(last: number): Envelope {
    return this.#cluster.network.splice(integerBetween(this.#random, 0, last), 1)[0]!;
  }

  /** Delays or drops a message on a blocked link. */
  #delayOrDrop(envelope: Envelope): string {
    if (this.#random.next() < this.#lateness) this.#cluster.network.push(envelope);
    else this.#drop(envelope);
    return envelope.to;
  }

  #drop({ to }: Envelope): string {
    this.#trace.count("message lost");
    return to;
  }

  /** Heals the network, isolates a group, or cuts random directed links. */
  #cut(): void {
    const { nodes } = this.#cluster;
    const chance = this.#random.next();
    const share = this.#random.next();
    const group = nodes.filter(() => this.#random.next() < share);
    const isCut = (from: string, to: string): boolean => {
      if (chance < 0.3) return false;
      if (chance < 0.7) return group.includes(from) !== group.includes(to);
      return this.#random.next() < share;
    };
    this.#trace.count("partition");
    this.#blocked = new Set(
      nodes.flatMap((from) =>
        nodes.filter((to) => to !== from && isCut(from, to)).map((to) => `${from}→${to}`),
      ),
    );
  }

  #randomStep(): Step {
    let left = this.#random.next() * this.#weights.reduce((sum, [, weight]) => sum + weight, 0);
    for (const [step, weight] of this.#weights) if ((left -= weight) < 0) return step;
    return "deliver";
  }
}
