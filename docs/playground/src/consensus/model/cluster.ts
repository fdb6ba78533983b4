import { seededRandom } from "@quorate/runtime";
import { type Action, InvalidRunError } from "./action.ts";
import { explainCommit, explainRole } from "./explain-change.ts";
import { Machine, type Status } from "./machine.ts";
import {
  ELECTION_TIMEOUT_MS,
  type MessageLabel,
  type NodeId,
  NODES,
  type NodeState,
  type Note,
  type Protocol,
  type Sent,
} from "./replica.ts";
import { listOf, mergeNotes, nameOfValue } from "./wording.ts";

/** The time that every message takes, and the resolution of the timers. */
const HOP_MS = 10;
/** Every running node acts within this time. */
const MAX_IDLE_MS = 3 * ELECTION_TIMEOUT_MS;
/** Further messages to a paused node are lost. */
const MAX_WAITING_MESSAGES = 12;
/** A leader with a log of this length rejects writes. */
const MAX_LOG_ENTRIES = 30;

export interface Envelope {
  readonly id: number;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: unknown;
  readonly label: MessageLabel;
}

/** Five cores and the network between them, in virtual time. Equal actions give equal results. */
export class Cluster {
  readonly protocol: Protocol<unknown>;
  nowMs = 0;
  inFlight: readonly Envelope[] = [];
  /** The messages that the last action delivered. */
  delivered: readonly Envelope[] = [];
  /** The description of the last action. */
  sentences: readonly string[] = ["Five nodes started as followers with empty logs."];
  readonly #machines: Readonly<Record<NodeId, Machine>>;
  readonly #cutLinks = new Set<string>();
  #lastMessageId = 0;

  constructor(protocol: Protocol<unknown>, seed: number) {
    this.protocol = protocol;
    const machines = NODES.map((id) => [id, new Machine(protocol, id, seededRandom(seed))]);
    this.#machines = Object.fromEntries(machines) as Record<NodeId, Machine>;
  }

  state(id: NodeId): NodeState {
    return this.#machines[id].state();
  }

  status(id: NodeId): Status {
    return this.#machines[id].status;
  }

  /** Whether the node is running and considers itself the leader. Several nodes can. */
  leads(id: NodeId): boolean {
    return this.status(id) === "running" && this.state(id).role === "leader";
  }

  /** The running leader with the highest term. */
  get leader(): NodeId | undefined {
    const leaders = NODES.filter((id) => this.leads(id));
    return leaders.sort((a, b) => this.state(b).term - this.state(a).term)[0];
  }

  isCut(node: NodeId, peer: NodeId): boolean {
    return this.#cutLinks.has(linkName(node, peer));
  }

  get hasCutLinks(): boolean {
    return this.#cutLinks.size > 0;
  }

  /** @throws {InvalidRunError} if the action is impossible, such as resuming a crashed node. */
  apply(action: Action): void {
    this.delivered = [];
    this.sentences = action.type === "step" ? this.#step() : [this.#intervene(action)];
  }

  /**
   * The time after which a follower starts an election, unless a message arrives. The cores keep
   * their timers private, so this lets a copy of the core time out.
   */
  electionTimerMs(id: NodeId): number | undefined {
    if (this.status(id) === "crashed" || this.state(id).role !== "follower") return undefined;
    const copy = this.#machines[id].copyReplica();
    for (let waitedMs = HOP_MS; waitedMs <= MAX_IDLE_MS; waitedMs += HOP_MS) {
      copy.core.tick(HOP_MS);
      copy.flush();
      if (copy.state().role !== "follower") return waitedMs;
    }
    return undefined;
  }

  #intervene(action: Exclude<Action, { readonly type: "step" }>): string {
    switch (action.type) {
      case "write":
        return this.#write(action.node, action.value);
      case "crash":
        this.#change(action.node, ["running", "paused"], "crashed");
        return `${action.node} crashed, as in a power cut. Its disk survives, and the others notice only its silence.`;
      case "restart":
        return this.#restart(action.node);
      case "pause":
        this.#change(action.node, ["running"], "paused");
        return `${action.node} paused, as in a long garbage collection. Its timers stop, and its messages wait.`;
      case "resume":
        this.#change(action.node, ["paused"], "running");
        return `${action.node} resumed, unaware that time has passed.`;
      case "cut":
        this.#cutLinks.add(linkName(action.node, action.peer));
        return `The link between ${action.node} and ${action.peer} was cut. It loses messages in both directions.`;
      case "heal":
        this.#cutLinks.delete(linkName(action.node, action.peer));
        return `The link between ${action.node} and ${action.peer} was healed.`;
      case "split":
        return this.#split(action.nodes);
      case "heal-all":
        this.#cutLinks.clear();
        return "All links were healed.";
      case "drop":
        return this.#drop(action.ids);
    }
  }

  #change(id: NodeId, from: readonly Status[], to: Status): void {
    const machine = this.#machines[id];
    if (!from.includes(machine.status)) {
      throw new InvalidRunError(`${id} is ${machine.status}, not ${from.join(" or ")}`);
    }
    machine.status = to;
  }

  #restart(id: NodeId): string {
    this.#change(id, ["crashed"], "running");
    this.#machines[id].restart();
    const { term, committed } = this.protocol.words;
    return `${id} restarted as a follower, with the ${term} and the log from its disk. A leader will tell it how much is ${committed}.`;
  }

  #split(nodes: readonly NodeId[]): string {
    const others = NODES.filter((id) => !nodes.includes(id));
    for (const node of nodes) for (const peer of others) this.#cutLinks.add(linkName(node, peer));
    return `The network was split, with ${listOf(nodes)} on one side and ${listOf(others)} on the other.`;
  }

  #drop(ids: readonly number[]): string {
    const dropped = this.inFlight.filter(({ id }) => ids.includes(id));
    if (dropped.length < ids.length) throw new InvalidRunError("the message is not in flight");
    this.inFlight = this.inFlight.filter(({ id }) => !ids.includes(id));
    const notes = dropped.map(({ from, to, label }) => ({
      node: to,
      sentence: `The network dropped ${from}’s message to {} (${label.text}).`,
    }));
    return mergeNotes(notes).join(" ");
  }

  #write(id: NodeId, value: string): string {
    const { entry, committed } = this.protocol.words;
    const name = nameOfValue(value);
    if (this.status(id) !== "running") {
      return `${id} is ${this.status(id)} and did not respond. Its client would not know whether ${name} was written.`;
    }
    const { length } = this.state(id).log;
    if (length >= MAX_LOG_ENTRIES) {
      return `The playground takes no writes once a log has ${MAX_LOG_ENTRIES} entries. Reset it to write again.`;
    }
    const index = this.#machines[id].input((core) => core.propose(new TextEncoder().encode(value)));
    if (typeof index !== "number")
      return `${id} rejected ${name}, because only a leader takes writes.`;
    this.#flush(id);
    if (this.state(id).log.length === length) {
      return `${id} holds ${name} back until a majority has synchronized with it.`;
    }
    return `${id} stored ${name} in ${entry} ${this.state(id).log.length}. The write is not ${committed} until a majority has it.`;
  }

  /** Delivers the messages in flight. If none can arrive, waits for the next timer. */
  #step(): readonly string[] {
    const arriving = this.inFlight.filter(({ to }) => this.status(to) !== "paused");
    if (arriving.length > 0) {
      this.inFlight = this.inFlight.filter((envelope) => !arriving.includes(envelope));
      return mergeNotes([...this.#deliver(arriving), ...this.#tick()]);
    }
    if (NODES.every((id) => this.status(id) !== "running")) {
      return ["Nothing happened, because no node is running."];
    }
    for (let waitedMs = HOP_MS; waitedMs <= MAX_IDLE_MS; waitedMs += HOP_MS) {
      const notes = this.#tick();
      if (notes.length > 0) return [`${waitedMs} ms passed.`, ...mergeNotes(notes)];
    }
    return [`${MAX_IDLE_MS} ms passed, and nothing happened.`];
  }

  #deliver(envelopes: readonly Envelope[]): readonly Note[] {
    const states = NODES.map((id) => this.state(id));
    const receipts: Note[] = [];
    const changes: Note[] = [];
    const losses: Note[] = [];
    for (const envelope of envelopes) {
      const { from, to, message } = envelope;
      if (this.isCut(from, to) || this.status(to) === "crashed") {
        const sentence = this.isCut(from, to)
          ? `Cut links lost ${from}’s messages to {}.`
          : "Messages to crashed {} were lost.";
        losses.push({ node: to, sentence });
        continue;
      }
      const before = this.state(to);
      this.#machines[to].input((core) => core.receive(from, message));
      const reply = this.#flush(to).find((sent) => sent.to === from)?.message;
      const after = this.state(to);
      this.delivered = [...this.delivered, envelope];
      receipts.push(this.protocol.explainReceipt({ from, message, before, after, reply }));
      // A node with a backlog handles the later messages in its new role.
      const hasMore = envelopes.findLast((each) => each.to === to) !== envelope;
      const isDeposed = hasMore && before.role === "leader";
      (isDeposed ? receipts : changes).push(
        ...explainRole(this.protocol, before, after, "message"),
      );
    }
    const commits = states.flatMap((old) => explainCommit(this.protocol, old, this.state(old.id)));
    return [...receipts, ...changes, ...commits, ...losses];
  }

  #tick(): readonly Note[] {
    this.nowMs += HOP_MS;
    return NODES.filter((id) => this.status(id) === "running").flatMap((id) => {
      const before = this.state(id);
      this.#machines[id].input((core) => core.tick(HOP_MS));
      const sent = this.#flush(id);
      const after = this.state(id);
      const changes = explainRole(this.protocol, before, after, "timer");
      if (changes.length > 0 || sent.length === 0) return changes;
      const sentence =
        after.role === "leader"
          ? "{} sent heartbeats, which keep the followers from starting an election."
          : "{} had no majority yet, and asked again.";
      return [{ node: id, sentence }];
    });
  }

  #flush(from: NodeId): readonly Sent<unknown>[] {
    const sent = this.#machines[from].flush();
    for (const { to, message } of sent) {
      const waiting = this.inFlight.filter((envelope) => envelope.to === to).length;
      if (this.status(to) === "paused" && waiting >= MAX_WAITING_MESSAGES) continue;
      const label = this.protocol.label(message);
      this.inFlight = [...this.inFlight, { id: ++this.#lastMessageId, from, to, message, label }];
    }
    return sent;
  }
}

function linkName(node: NodeId, peer: NodeId): string {
  return [node, peer].sort().join("");
}
