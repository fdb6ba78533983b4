import { type Entry, inRuns } from "@quorate/replication/driver";
import type { Member } from "./member.ts";
import type { AcceptedSlot } from "./slot-log.ts";

/**
 * Sends decided slots to a lagging node that no leader replicates to. Any node does this on
 * request. The lagging node may be the only one that can lead, if the up-to-date nodes were
 * removed. Or it may have been removed itself while it was unreachable, and must learn that.
 */
export class CatchUpSender {
  readonly #member: Member;
  /** Nodes to which a snapshot is being sent. */
  readonly #receivingSnapshot = new Set<string>();
  #snapshotsToSend: string[] = [];

  constructor(member: Member) {
    this.#member = member;
  }

  /**
   * Sends one message of the decided slots after `decided`. Returns false if they are not in
   * memory.
   */
  sendFromMemory(to: string, decided: number): boolean {
    const { acceptor, options } = this.#member;
    const { log } = acceptor;
    if (decided + 1 < log.firstInMemory) return false;
    const end = log.reach(decided + 1, acceptor.decided, options.maxAppendBytes);
    this.#send(to, log.accepted(decided + 1, end));
    return true;
  }

  /** Sends the slots after `decided` from the log on disk, or a snapshot if they were compacted. */
  sendFromDisk(to: string, decided: number): void {
    const { acceptor, diskReads, outbox } = this.#member;
    if (this.#receivingSnapshot.has(to)) return;
    if (decided >= acceptor.log.base.index) return diskReads.ask(to, decided + 1, acceptor.log);
    this.#receivingSnapshot.add(to);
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
    this.#receivingSnapshot.delete(to);
  }

  #send(to: string, decided: readonly AcceptedSlot[]): void {
    const { largeReplies, outbox } = this.#member;
    if (largeReplies.admit(to, "chosen", decided)) outbox.send(to, { type: "chosen", decided });
  }
}
