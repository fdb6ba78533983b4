import { type Envelope as Packet, SteppedCores } from "@quorate/sim/stepped-cores";
import { seededRandom } from "@quorate/runtime";
import type { MembershipChange, ChangeEnd } from "@quorate/replication/driver";
import {
  type CoreOptions,
  createEntry,
  type Entry,
  LOG_START,
  type LogPosition,
  type Members,
  type Message,
  type Persisted,
  payloadOf,
  RaftCore,
  RaftLog,
  type RecoveredState,
  type Write,
} from "../src/index.ts";

export { isolated } from "@quorate/sim/stepped-cores";

export type Envelope = Packet<Message>;

/** A simulated disk with its completed and pending writes. */
export class CoreDisk {
  hardState: RecoveredState["hardState"] = { term: 0, votedFor: undefined };
  snapshot: LogPosition = LOG_START;
  log = new RaftLog();
  /** The members at the end of the newest snapshot. */
  members: Members | undefined;
  /** The members in each received snapshot, by its last index. */
  readonly received = new Map<number, Members | undefined>();
  pending: Write[] = [];

  complete(write: Write): void {
    if (write.hardState) this.hardState = write.hardState;
    if (write.resetTo) {
      this.snapshot = write.resetTo;
      this.members = this.received.get(write.resetTo.index);
      this.log = new RaftLog(write.resetTo, [], this.members);
    }
    if (write.entries.length > 0) this.log.truncateAfter(write.firstIndex - 1);
    for (const entry of write.entries) this.log.append(entry);
  }

  /** The state that a node recovers at a restart. The log is a copy, as if read from disk. */
  recovered(): RecoveredState {
    const { base } = this.log;
    const log = new RaftLog(base, this.log.slice(base.index + 1), this.members);
    return {
      hardState: { term: this.hardState.term, votedFor: this.hardState.votedFor },
      snapshot: this.snapshot,
      log,
    };
  }
}

export const CORE_DEFAULTS: Omit<CoreOptions, "id" | "voters"> = {
  electionTimeoutMs: 100,
  heartbeatMs: 10,
  maxAppendBytes: 1_000_000,
  maxInflightMessages: 256,
  maxInflightBytes: 1_000_000,
  maxUncommittedBytes: 1_000_000,
};

/** A cluster of cores, each with a simulated disk. */
export class CoreCluster extends SteppedCores<Message, Persisted, Write, RaftCore, CoreDisk> {
  readonly applied = new Map<string, Map<number, Entry>>();
  readonly reads = new Map<string, { readonly id: number; readonly index: number }[]>();
  readonly abandonedReads = new Map<string, number[]>();
  readonly snapshotsToSend: {
    readonly from: string;
    readonly to: string;
    readonly term: number;
  }[] = [];
  readonly changesEnded: ChangeEnd[] = [];
  readonly #options: Partial<CoreOptions>;
  readonly #seed: string;
  /** All nodes. The first `initial` of them are the initial voters. */
  readonly voters: readonly string[];
  readonly #initial: readonly string[];
  #changes = 0;
  readonly #boots = new Map<string, number>();
  /** For each quiescent node, the start counts of its peers as it last saw them. */
  readonly #knownBoots = new Map<string, Map<string, number>>();

  constructor(size: number, options: Partial<CoreOptions> = {}, seed = "test", initial = size) {
    super();
    this.voters = Array.from({ length: size }, (_, at) => `n${at + 1}`);
    this.#initial = this.voters.slice(0, initial);
    this.#options = options;
    this.#seed = seed;
    for (const id of this.voters) this.boot(id, new CoreDisk());
  }

  /** Starts a node from its disk. Pending writes are lost. */
  boot(id: string, disk: CoreDisk = this.disk(id)): void {
    disk.pending = [];
    const options = { ...CORE_DEFAULTS, ...this.#options, id, voters: this.#initial };
    const random = seededRandom(`${this.#seed}/${id}`);
    this.#boots.set(id, (this.#boots.get(id) ?? 0) + 1);
    this.#knownBoots.delete(id);
    this.cores.set(id, new RaftCore(options, disk.recovered(), random));
    this.disks.set(id, disk);
    this.applied.set(id, new Map());
    this.reads.set(id, []);
    this.abandonedReads.set(id, []);
  }

  /** Restarts a node with an empty disk. */
  wipe(id: string): void {
    this.boot(id, new CoreDisk());
  }

  /** Restarts a node from a disk with the given contents. */
  install(
    id: string,
    contents: {
      term: number;
      votedFor?: string;
      log: readonly (readonly [term: number, text: string])[];
    },
  ): void {
    const disk = new CoreDisk();
    disk.hardState = { term: contents.term, votedFor: contents.votedFor };
    for (const [term, text] of contents.log) {
      disk.log.append(createEntry(term, "command", bytes(text)));
    }
    this.boot(id, disk);
  }

  protected override store(id: string, write: Write): void {
    this.disk(id).complete(write);
  }

  protected override carryOut(id: string, ready: ReturnType<RaftCore["ready"]>): void {
    const core = this.core(id);
    for (const [at, entry] of ready.committed.entries()) {
      this.applied.get(id)!.set(ready.firstCommittedIndex + at, entry);
    }
    this.reads.get(id)!.push(...ready.reads);
    this.abandonedReads.get(id)!.push(...ready.abandonedReads);
    this.changesEnded.push(...core.takeChangesEnded());
    const { term } = core.server;
    for (const { to, first, last } of ready.entriesToRead ?? []) {
      const entries = this.disk(id).log.slice(first, last);
      this.act(id, (one) => one.entriesRead(to, first, entries));
    }
    for (const to of ready.snapshotsToSend) this.snapshotsToSend.push({ from: id, to, term });
  }

  /** Wakes a quiescent node when a peer is unreachable or has restarted, as a driver would. */
  override tick(id: string, ms: number): void {
    const peers = this.core(id).quiescentWith;
    const known = peers && (this.#knownBoots.get(id) ?? new Map<string, number>());
    const isSilent = (peer: string): boolean => {
      const boots = this.#boots.get(peer)!;
      const isAnother = (known!.get(peer) ?? boots) !== boots;
      known!.set(peer, boots);
      return isAnother || !this.delivers({ from: peer, to: id } as Envelope);
    };
    if (peers && peers.filter(isSilent).length > 0) this.act(id, (core) => core.wake(ms));
    else super.tick(id, ms);
    if (known) this.#knownBoots.set(id, known);
  }

  /** Takes a snapshot of a node's applied entries and compacts its log. */
  compact(id: string, keepEntries: number): void {
    this.completeWrites(id);
    const core = this.core(id);
    const { log, snapshot, commitIndex } = core.server;
    if (commitIndex <= snapshot.index) return;
    const position = { index: commitIndex, term: log.termAt(commitIndex)! };
    const disk = this.disk(id);
    disk.members = log.membersAt(position.index);
    const base = core.compact(position, keepEntries);
    disk.snapshot = position;
    if (base.index > disk.log.base.index) disk.log.compactTo(base.index);
  }

  /** Performs the requested snapshot transfers. Each arrives completely or not at all. */
  transferSnapshots(arrives: boolean): void {
    for (const { from, to, term } of this.snapshotsToSend.splice(0)) {
      const { snapshot } = this.core(from).server;
      if (arrives) this.#give(to, from, term, snapshot);
      this.act(from, (core) => core.snapshotSent(to, snapshot.index, arrives));
    }
  }

  #give(to: string, from: string, term: number, last: LogPosition): void {
    const members = this.core(from).server.log.membersAt(last.index);
    this.disk(to).received.set(last.index, members);
    const message = { type: "install-snapshot", term, last, members } as const;
    this.act(to, (core) => core.receive(from, message));
  }

  reconfigure(
    id: string,
    change: MembershipChange,
    force = false,
  ): "begun" | "overloaded" | undefined {
    return this.act(id, (core) => core.reconfigure(++this.#changes, change, force));
  }

  /** Sets the filter for message delivery, and wakes quiescent nodes as `tick` would. */
  connect(delivers: (way: { readonly from: string; readonly to: string }) => boolean): void {
    this.delivers = delivers;
    for (const id of this.voters) this.act(id, (core) => core.wake());
  }

  /** Makes `id` campaign and win, after advancing the election timers of the others. */
  elect(id: string): void {
    for (const other of this.voters) {
      if (other !== id) this.act(other, (core) => core.tick(CORE_DEFAULTS.electionTimeoutMs - 1));
    }
    for (let waited = 0; this.core(id).role === "follower" && waited < 300; waited += 10) {
      this.tick(id, 10);
    }
    this.settle();
  }

  propose(id: string, text: string): number | "overloaded" | undefined {
    return this.act(id, (core) => core.propose(bytes(text)));
  }

  get nodes(): readonly string[] {
    return this.voters;
  }

  get leaders(): string[] {
    return this.voters.filter((id) => this.core(id).role === "leader");
  }

  /** A node's log, with each entry as "term:text". */
  logOf(id: string): string[] {
    return this.core(id).server.log.slice(1).map(show);
  }

  /** The commands that a node has applied, in order. */
  appliedBy(id: string): string[] {
    const entries = [...this.applied.get(id)!.values()];
    return entries.filter(({ kind }) => kind === "command").map(textOf);
  }

  /** All messages of one type that were sent so far. */
  sentOf<T extends Message["type"]>(
    type: T,
  ): (Envelope & { message: Extract<Message, { type: T }> })[] {
    return this.sent.filter((envelope) => envelope.message.type === type) as never;
  }
}

export function bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text);
}

export function textOf(entry: Entry): string {
  return new TextDecoder().decode(payloadOf(entry));
}

function show(entry: Entry): string {
  return `${entry.term}:${entry.kind === "noop" ? "-" : textOf(entry)}`;
}
