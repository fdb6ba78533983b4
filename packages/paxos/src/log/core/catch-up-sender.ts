import { type Entry, inRuns } from "@quorate/replication/internal";
import type { Member } from "./member.ts";
import type { AcceptedSlot } from "./slot-log.ts";

/**
 * Sends decided slots to a lagging node that requests them. Any node may do this, because a decided
 * slot never changes. Replication by the leader is not enough in two cases:
 *
 * - The up-to-date nodes were removed from the cluster. The lagging node may then be the only one
 *   that can become leader, and has to catch up while there is none.
 * - The lagging node was removed while it was unreachable. No leader replicates to it any more, so
 *   it has to request the slots from which it learns of its removal.
 *
 * The slots come from memory if possible, then from the log on disk, and otherwise as a snapshot.
 */
export class CatchUpSender {
  readonly #member: Member;
  /** Nodes whose snapshot is queued or in flight. Each has at most one, until `snapshotSent`. */
  readonly #snapshotRecipients = new Set<string>();
  /** The recipients whose transfer the driver has yet to start. */
  #snapshotsToSend: string[] = [];

  constructor(member: Member) {
    this.#member = member;
  }

  /**
   * Sends as many decided slots after `peerDecided`, the last one that `to` knows to be decided, as
   * fit in one message. Returns false if the first of them is no longer in memory.
   */
  sendFromMemory(to: string, peerDecided: number): boolean {
    const { acceptor, options } = this.#member;
    const { log } = acceptor;
    if (peerDecided + 1 < log.firstInMemory) return false;
    const end = log.reach(peerDecided + 1, acceptor.decided, options.maxAppendBytes);
    this.#send(to, log.accepted(peerDecided + 1, end));
    return true;
  }

  /**
   * Requests a disk read of the slots after `peerDecided`, which continues in `entriesRead`. If
   * they were compacted, queues a snapshot instead.
   */
  sendFromDisk(to: string, peerDecided: number): void {
    const { acceptor, diskReads, outbox } = this.#member;
    if (this.#snapshotRecipients.has(to)) return;
    if (peerDecided >= acceptor.log.base.index)
      return diskReads.ask(to, peerDecided + 1, acceptor.log);
    this.#snapshotRecipients.add(to);
    // A snapshot contains no configurations, so they are sent ahead of it.
    outbox.send(to, acceptor.knownConfigurations);
    this.#snapshotsToSend.push(to);
  }

  /** Sends the entries that were read from disk for `to`. They start at slot `first`. */
  entriesRead(to: string, first: number, entries: readonly Entry[]): void {
    const { acceptor, options } = this.#member;
    let slot = first;
    for (const run of inRuns(entries, options.maxAppendBytes)) {
      const decided = acceptor.log.asAccepted(slot, run);
      slot += run.length;
      this.#send(to, decided);
    }
  }

  takeSnapshotsToSend(): readonly string[] {
    return this.#snapshotsToSend.splice(0);
  }

  snapshotSent(to: string): void {
    this.#snapshotRecipients.delete(to);
  }

  /** Skips a large reply that was sent recently, because that copy may still be in transit. */
  #send(to: string, decided: readonly AcceptedSlot[]): void {
    const { largeReplies, outbox } = this.#member;
    if (largeReplies.admit(to, "chosen", decided)) outbox.send(to, { type: "chosen", decided });
  }
}
