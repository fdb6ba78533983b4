import type { Entry, Members, RaftCore } from "../../src/index.ts";
import { CoreCluster, type Envelope } from "../../test/core-cluster.ts";

/** The part of a core's state that the published specification models. */
export interface CoreState {
  readonly role: "follower" | "candidate" | "leader";
  readonly term: number;
  readonly vote: string | undefined;
  readonly lastIndex: number;
  readonly lastTerm: number;
  readonly commitIndex: number;
  readonly members: Members;
}

/** One input to a core and its effects. */
export interface Transition {
  readonly node: string;
  /** A message, a completed write, a restart after a crash, or any other input. */
  readonly cause: Envelope | "written" | "restarted" | "other";
  readonly before: CoreState;
  readonly after: CoreState;
  /** Whether the node was leader at any time during the transition. */
  readonly led: boolean;
  /** The entries that the node appended as leader. */
  readonly proposed: readonly Entry[];
  readonly beginsWrite: boolean;
  readonly sent: readonly Sent[];
}

export interface Sent {
  readonly envelope: Envelope;
  /** Term of the entry at the message's commit index, in the sender's log. */
  readonly committedTerm: number | undefined;
}

/**
 * Records every transition of its cores. Never compacts, because the specification has no
 * snapshots.
 */
export class TracedCluster extends CoreCluster {
  readonly transitions: Transition[] = [];
  /** The voters while the log has no configuration. */
  readonly initialVoters: readonly string[] = this.core(this.voters[0]!).server.voters.ids;
  readonly #running = new Map(this.cores);
  readonly #states = new Map(this.voters.map((id) => [id, stateOf(this.core(id))]));
  #cause: Transition["cause"] = "other";

  override compact(): void {}

  override act<T>(id: string, input: (core: RaftCore) => T): T {
    const core = this.core(id);
    if (core !== this.#running.get(id)) {
      this.#running.set(id, core);
      this.#record(id, {
        cause: "restarted",
        led: false,
        proposed: [],
        beginsWrite: false,
        sent: [],
      });
    }
    return super.act(id, input);
  }

  override deliver(envelope: Envelope): void {
    if (this.delivers(envelope)) this.#cause = envelope;
    super.deliver(envelope);
  }

  protected override store(...write: Parameters<CoreCluster["store"]>): void {
    super.store(...write);
    this.#cause = "written";
  }

  protected override carryOut(id: string, ready: ReturnType<RaftCore["ready"]>): void {
    super.carryOut(id, ready);
    const { role, server } = this.core(id);
    const before = this.#states.get(id)!;
    const { log } = server;
    const led = role === "leader" || (before.role === "leader" && before.term === server.term);
    this.#record(id, {
      cause: this.#cause,
      led,
      proposed: led ? log.slice(before.lastIndex + 1) : [],
      beginsWrite: ready.write !== undefined,
      sent: this.sent.slice(this.sent.length - ready.messages.length).map((envelope) => {
        const { message } = envelope;
        const committedTerm =
          message.type === "heartbeat" || message.type === "commit-notice"
            ? log.termAt(message.commitIndex)
            : undefined;
        return { envelope, committedTerm };
      }),
    });
    this.#cause = "other";
  }

  #record(node: string, transition: Omit<Transition, "node" | "before" | "after">): void {
    const before = this.#states.get(node)!;
    const after = stateOf(this.core(node));
    this.#states.set(node, after);
    this.transitions.push({ node, before, after, ...transition });
  }
}

function stateOf({ role, server }: RaftCore): CoreState {
  const { term, votedFor, log, commitIndex, voters } = server;
  return {
    // A pre-vote changes no term or vote.
    role: role === "pre-candidate" ? "follower" : role,
    term,
    vote: votedFor,
    lastIndex: log.lastIndex,
    lastTerm: log.last.term,
    commitIndex,
    members: voters.members,
  };
}
