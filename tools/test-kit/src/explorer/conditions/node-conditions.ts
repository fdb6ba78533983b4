import { type ChangeEnd, type Entry, payloadOf } from "@quorate/replication/internal";
import type { LogPosition, MembershipChange } from "@quorate/replication/driver";
import type { ExploredMessage, ExploredReady, InForce } from "../explored-algorithm.ts";
import type { ExploredNode } from "../explored-node.ts";
import { isSame } from "../is-same.ts";
import type { DiskEvent } from "../storage/audit-storage.ts";
import type { ClusterHistory } from "./cluster-history.ts";
import { ReadConditions } from "./read-conditions.ts";

/** Checks the conditions that all algorithms share, after every step of one node. */
export class NodeConditions {
  readonly diskEvents: DiskEvent[] = [{ kind: "started" }];
  /** Whether a snapshot has contradicted an entry on disk, which is rare enough to always audit. */
  needsAudit = false;
  readonly #history: ClusterHistory;
  readonly #node: ExploredNode;
  readonly #reads: ReadConditions;
  /** A successor may be removed while its transfer waits. */
  readonly #knownVoters = new Set<string>();
  /** The highest index that each node has acknowledged to this leader in its term. */
  readonly #acknowledgedBy = new Map<string, number>();
  #ledTerm = 0;
  /** The last index that the core has delivered since its start, as an entry or in a snapshot. */
  #deliveredIndex = 0;
  #pendingChange: { readonly id: number; readonly change: MembershipChange } | undefined;
  #inForce!: InForce;
  /** The highest index that the node has acknowledged in its latest term. */
  #acknowledged = { term: 0, index: 0 };

  constructor(history: ClusterHistory, node: ExploredNode) {
    this.#history = history;
    this.#node = node;
    this.#reads = new ReadConditions(history, node);
  }

  get isElectable(): boolean {
    return this.#inForce.electable.includes(this.#node.id);
  }

  crashing(): void {
    const { cover, setup } = this.#history;
    const { disk, applied } = this.#node;
    this.diskEvents.push({ kind: "started" });
    this.#reads.restarted();
    this.#deliveredIndex = 0;
    this.#pendingChange = undefined;
    if (disk.isPartlyWritten) cover("crashes within a write");
    if (setup.durableMachines && !disk.holds(applied.index))
      cover("durable machines ahead of their log");
  }

  receiving(from: string, message: ExploredMessage): void {
    this.#reads.receiving(from, message);
    const { algorithm } = this.#history;
    const meaning = algorithm.meaningOf(message);
    if (typeof meaning !== "object" || !this.#node.isLeader) return;
    const index = algorithm.termOf(message) === this.#node.term ? meaning.acknowledges : 0;
    this.#acknowledgedBy.set(from, Math.max(index, this.#acknowledgedBy.get(from) ?? 0));
  }

  /** Returns the check of the read's result. */
  reading(): (index: number, isByLease: boolean) => void {
    return this.#reads.begin(() => this.#inForce);
  }

  proposed(index: number, payload: Uint8Array): void {
    this.#history.proposed.set(`${index}/${this.#node.term}`, payload);
  }

  changeBegun(id: number, change: MembershipChange): void {
    if (this.#pendingChange)
      throw new Error(`${this.#node.id} begins a change before the previous one has ended`);
    this.#pendingChange = { id, change };
  }

  snapshotBuilt(last: LogPosition, members: Uint8Array | undefined): void {
    this.#history.membership.checkSnapshot?.(last, members);
    if (this.#inForce.index > last.index)
      this.#history.cover("snapshots behind a later configuration");
  }

  usedDisk(event: DiskEvent): void {
    const { id, disk } = this.#node;
    this.diskEvents.push(event);
    if (event.kind === "snapshot stored") {
      const { index, term } = event.last;
      this.needsAudit ||= (disk.entryAt(index)?.term ?? term) !== term;
    }
    if (event.kind === "read") this.#history.cover("entries read back from disk");
    if (event.kind === "compacted" && event.base.index > disk.snapshot.index) {
      throw new Error(`${id} compacts its log beyond its snapshot`);
    }
  }

  /** Called with each output of the core, once its write is pending. */
  check(ready: ExploredReady, changes: readonly ChangeEnd[]): void {
    const history = this.#history;
    const { id, core, disk, term } = this.#node;
    const { commitIndex, firstInMemory, lastIndex } = history.algorithm.indexesOf(core);
    history.commitIndex = Math.max(history.commitIndex, commitIndex);
    const inForce = history.membership.inForceAt(core, ready);
    if (inForce !== this.#inForce)
      for (const voter of inForce.electable) this.#knownVoters.add(voter);
    this.#inForce = inForce;
    if (this.#node.isLeader && this.#ledTerm !== term) this.#elected();
    for (const { to, message } of ready.messages) this.#sent(to, message);
    this.#reads.checkVote();
    for (const [node, index] of this.#acknowledgedBy) {
      if ((history.algorithm.matchIndexOf?.(core, node) ?? 0) <= index) continue;
      throw new Error(`${id} counts entries that ${node} has not acknowledged in term ${term}`);
    }
    if (disk.pending.length === 0 && !disk.mirrors(core)) {
      throw new Error(`${id} has changed its persistent state without writing it`);
    }
    if (term === this.#acknowledged.term && lastIndex < this.#acknowledged.index) {
      throw new Error(`${id} has dropped entries that it acknowledged in term ${term}`);
    }
    if (!disk.holds(firstInMemory - 1))
      throw new Error(`${id} evicts an entry that is not on its disk`);
    if (ready.restore) this.#restored(ready.restore);
    [...ready.committed].forEach((entry, at) =>
      this.#applied(ready.firstCommittedIndex + at, entry, commitIndex),
    );
    for (const { id: changeId, index } of changes) {
      if (changeId === this.#pendingChange?.id) this.#changeEnded(index !== undefined);
      if (index === undefined) continue;
      if (index > commitIndex || index !== this.#inForce.index || this.#inForce.isChanging) {
        throw new Error(`${id} reports the change at ${index} before it is in force`);
      }
      history.cover("changes completed");
    }
    if (this.#pendingChange && !this.#node.isLeader)
      throw new Error(`${id} steps down without ending its change`);
  }

  #changeEnded(isComplete: boolean): void {
    const { change } = this.#pendingChange!;
    this.#pendingChange = undefined;
    if (!isComplete) return;
    const voters = this.#inForce.majorities[0]!;
    const members = [...voters, ...this.#inForce.learners];
    if (
      ("voters" in change && !isSame(change.voters.toSorted(), voters.toSorted())) ||
      ("addLearner" in change && !members.includes(change.addLearner))
    ) {
      throw new Error(`${this.#node.id} reports ${JSON.stringify(change)}, but has other members`);
    }
  }

  #delivered(index: number): void {
    if (index <= this.#deliveredIndex)
      throw new Error(`${this.#node.id} delivers entry ${index} twice`);
    this.#deliveredIndex = index;
  }

  #elected(): void {
    const { leaders, transferred, cover, latestTerm } = this.#history;
    const { id, term } = this.#node;
    if ((leaders.get(term) ?? id) !== id)
      throw new Error(`${leaders.get(term)} and ${id} both lead term ${term}`);
    if (!this.isElectable) throw new Error(`${id} is elected, but is not a voter`);
    leaders.set(term, id);
    this.#ledTerm = term;
    this.#acknowledgedBy.clear();
    this.#history.latestTerm = Math.max(latestTerm, term);
    cover("elections");
    if (transferred.has(term - 1)) cover("leaders elected by a transfer");
    if (this.#inForce.isChanging) cover("elections during a change");
  }

  #sent(to: string, message: ExploredMessage): void {
    const { algorithm, setup, transferred, cover } = this.#history;
    const { id, disk } = this.#node;
    const { codec } = algorithm;
    if (!disk.backs(message, to))
      throw new Error(`${id} sends ${message.type} for a state that is not on its disk`);
    if (setup.checksCodec && !isSame(codec.decode(codec.encode(message)), message)) {
      throw new Error(`the wire format does not preserve ${JSON.stringify(message)}`);
    }
    const meaning = algorithm.meaningOf(message);
    if (!meaning) return;
    const term = algorithm.termOf(message);
    this.#reads.sent(to, message, meaning);
    if (meaning === "transfer") {
      // A leader can be established and step down in one step, if it finds itself removed.
      if (term !== this.#ledTerm && this.#inForce.majorities.flat().includes(id))
        throw new Error(`${id} transfers term ${term} without leading it`);
      if (!this.#knownVoters.has(to)) {
        throw new Error(`${id} transfers its leadership to ${to}, which was never a voter`);
      }
      transferred.add(term);
    } else if (typeof meaning === "object") {
      const earlier = term === this.#acknowledged.term ? this.#acknowledged.index : 0;
      this.#acknowledged = { term, index: Math.max(earlier, meaning.acknowledges) };
      if (this.#inForce.learners.includes(id)) cover("entries acknowledged by a learner");
    }
  }

  #restored({ index, term }: LogPosition): void {
    const { id, disk } = this.#node;
    if (index > disk.snapshot.index || this.#history.applied[index]?.term !== term) {
      throw new Error(`${id} restores a snapshot at ${index}/${term} that it does not have`);
    }
    this.#delivered(index);
    this.#history.cover("snapshots restored");
  }

  #applied(index: number, entry: Entry, commitIndex: number): void {
    const { applied, proposed, cover } = this.#history;
    const { id } = this.#node;
    if (index > commitIndex) throw new Error(`${id} applies the uncommitted entry ${index}`);
    this.#delivered(index);
    if (applied[index]) {
      if (!isSame(applied[index], entry))
        throw new Error(`${id} applies another entry at ${index}`);
      return;
    }
    const payload = proposed.get(`${index}/${entry.term}`);
    if (payload && !isSame(payload, payloadOf(entry))) {
      throw new Error(`entry ${index}/${entry.term} is not the command that was proposed for it`);
    }
    applied[index] = entry;
    cover("entries applied");
  }
}
