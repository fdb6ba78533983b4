import type { Witness } from "@quorate/test-kit/explorer";
import type { LogPosition } from "../src/index.ts";
import type { Members } from "@quorate/replication/internal";
import type { Message } from "../src/core/message.ts";
import type { RaftCore } from "../src/core/raft-core.ts";
import type { Write } from "../src/core/persistence.ts";
import type { RaftFact } from "./raft-proof.ts";

interface Standing {
  readonly isLeader: boolean;
  readonly last: LogPosition;
  readonly members: Members;
}

/** Reports one node's votes, elections, entries and commits to a `RaftProof`. */
export class RaftWitness implements Witness {
  readonly #report: (fact: RaftFact) => void;
  #core!: RaftCore;
  /** The term and the end of the log on disk. */
  #storedTerm = 0;
  #storedLast!: LogPosition;
  #commitIndex = 0;
  /** The state before the current input. Cleared afterwards, so that equal nodes compare equal. */
  #earlier: Standing | undefined;

  constructor(report: (fact: RaftFact) => void) {
    this.#report = report;
  }

  before(core: RaftCore): void {
    const { id: by, term, votedFor, log, voters } = core.server;
    const { last } = log;
    this.#earlier = { isLeader: core.role === "leader", last, members: voters.members };
    if (core === this.#core) return;
    this.#core = core;
    this.#storedTerm = term;
    this.#storedLast = last;
    this.#commitIndex = 0;
    this.#report({ kind: "hard-state", by, term, votedFor, last });
  }

  after(core: RaftCore, { write, messages }: ReturnType<RaftCore["ready"]>): void {
    const { id: by, term, log, commitIndex } = core.server;
    const { isLeader, last, members } = this.#earlier!;
    this.#earlier = undefined;
    // A winner that finds itself removed steps down in the same step, after its first append.
    const hasLed =
      core.role === "leader" || messages.some(({ message }) => message.type === "append-request");
    if (!isLeader && hasLed) this.#report({ kind: "elected", by, term, last, members });
    for (const { to, message } of messages) requireMatch(core, to, message);
    if (write) this.#reportEntries(write);
    if (commitIndex === this.#commitIndex) return;
    this.#commitIndex = commitIndex;
    const at = { index: commitIndex, term: log.termAt(commitIndex)! };
    this.#report({ kind: "committed", by, at, members: isLeader ? members : undefined });
  }

  stored({ hardState, resetTo, firstIndex, entries }: Write): void {
    const by = this.#core.server.id;
    if (hardState) {
      this.#storedTerm = hardState.term;
      this.#report({ kind: "hard-state", by, ...hardState, last: this.#storedLast });
    }
    const newest = [...entries].at(-1);
    const last = newest ? { index: firstIndex + entries.length - 1, term: newest.term } : resetTo;
    if (!last) return;
    this.#storedLast = last;
    if (last.term === this.#storedTerm) this.#report({ kind: "stored", by, last });
  }

  #reportEntries({ firstIndex, entries }: Write): void {
    const { id: by, log } = this.#core.server;
    for (const [offset, { term, record }] of [...entries].entries()) {
      const at = { index: firstIndex + offset, term };
      const previousTerm = log.termAt(at.index - 1)!;
      this.#report({ kind: "appended", by, at, previousTerm, bytes: record.join() });
    }
  }
}

/** A follower of an earlier release commits the index in these messages without checking its log. */
function requireMatch({ server, leadership }: RaftCore, to: string, message: Message): void {
  if (message.type !== "heartbeat" && message.type !== "quiesce") return;
  const index = message.type === "quiesce" ? message.index : message.commitIndex;
  const matchIndex = leadership?.followerSet.progressOf(to)?.matchIndex;
  // The leader may have discarded the match later in the same step.
  if (!matchIndex || index <= matchIndex) return;
  throw new Error(
    `${server.id} tells ${to} to commit ${index}, but they match up to ${matchIndex}`,
  );
}
