import type { Input, Output } from "@quorate/test-kit/explorer";
import type { Entry, Members } from "@quorate/replication/internal";
import type { RaftCore } from "../../src/core/raft-core.ts";
import { CoreCluster, type Envelope } from "../scripted-raft.ts";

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
  readonly #states = new Map(this.voters.map((id) => [id, stateOf(this.core(id))]));
  #arriving: Envelope | undefined;

  override compact(): void {}

  override deliver(envelope: Envelope): void {
    this.#arriving = envelope;
    super.deliver(envelope);
  }

  protected override collect(id: string, input: Input, output: Output): void {
    super.collect(id, input, output);
    const { action } = input;
    if (action === "restarts") {
      return this.#record(id, {
        cause: "restarted",
        led: false,
        proposed: [],
        beginsWrite: false,
        sent: [],
      });
    }
    const ready = output.readies[0]!;
    const { role, server } = this.core(id);
    const before = this.#states.get(id)!;
    const { log } = server;
    const led = role === "leader" || (before.role === "leader" && before.term === server.term);
    this.#record(id, {
      cause: action === "receives" ? this.#arriving! : action === "writes" ? "written" : "other",
      led,
      proposed: led ? Array.from(log.slice(before.lastIndex + 1)) : [],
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
