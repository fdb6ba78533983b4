import {
  type ChangeEnd,
  type EntriesToRead,
  type Entry,
  LOG_START,
} from "@quorate/replication/internal";
import type { LogPosition, MembershipChange } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import {
  type ExploredAlgorithm,
  type ExploredCore,
  type ExploredMessage,
  type ExploredReady,
  nodeNames,
  type Setup,
  TIMING,
  type Witness,
} from "./explored-algorithm.ts";
import type { NodeConditions } from "./conditions/node-conditions.ts";
import { type LocalTime, ReadPath } from "./read-path.ts";
import type { ExploredDisk } from "./storage/explored-disk.ts";

/** Something that happens to a node, other than the arrival of a message. */
export type LocalAction =
  /** Its oldest pending write completes. */
  | "writes"
  /** One more record of that write reaches the disk. */
  | "stores"
  /** Its oldest task finishes: a read from its disk, or the storing of a snapshot. */
  | "finishes"
  /** Its oldest outgoing snapshot is reported as sent, or as failed. */
  | "ends-sending"
  | "fails-sending"
  /** The output of its next input waits for the one after that, as in a busy driver. */
  | "batches"
  /** Almost half an election timeout passes. */
  | "waits"
  /** Its machine is suspended for an election timeout. */
  | "sleeps"
  /** One heartbeat interval passes. */
  | "ticks"
  /** The longest election timeout passes. */
  | "times-out"
  /** Its connection to the leader closes. */
  | "suspects"
  | "proposes"
  | "restarts"
  | "reads"
  | "hands-over";

export type Input =
  | { readonly action: LocalAction }
  | { readonly action: "reconfigures"; readonly change: MembershipChange; readonly force: boolean }
  | { readonly action: "compacts"; readonly keepEntries: number }
  | { readonly action: "transfers"; readonly to: string }
  | { readonly action: "calls"; readonly call: (core: ExploredCore) => unknown }
  | { readonly action: "receives"; readonly from: string; readonly message: ExploredMessage };

export interface Envelope<Message = ExploredMessage> {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

/** The effects of one input. */
export interface Output {
  readonly sent: Envelope[];
  readonly facts: unknown[];
  readonly readies: ExploredReady[];
  readonly changesEnded: ChangeEnd[];
}

/** A snapshot travels as one message, so that it can be delayed, lost and duplicated like any. */
interface SnapshotMessage extends ExploredMessage {
  readonly type: "snapshot";
  readonly term: number;
  readonly last: LogPosition;
  readonly members: Uint8Array | undefined;
}

/**
 * A core with the part of the driver that affects safety: its disk, its pending writes and the
 * position of its state machine. Its state depends only on its inputs.
 */
export class ExploredNode {
  readonly id: string;
  readonly disk: ExploredDisk;
  /** Advances only with leases, so that otherwise equal nodes compare equal. */
  readonly time: LocalTime = { monotonicMs: 0, wallMs: 0 };
  /** Set by a cluster. An enumeration runs each node alone, and checks only the proof. */
  conditions: NodeConditions | undefined;
  readonly #termOf: (message: ExploredMessage) => number;
  readonly #witness: Witness;
  readonly #createRandom: () => Random;
  readonly #isDurable: boolean;
  readonly #hasLeases: boolean;
  #core!: ExploredCore;
  #readPath: ReadPath | undefined;
  #tasks: (() => void)[] = [];
  #sending: { readonly to: string; readonly index: number }[] = [];
  #batch: "requested" | "open" | undefined;
  #applied: LogPosition = LOG_START;
  #requests = 0;
  #output: Output = noOutput();

  constructor(
    algorithm: ExploredAlgorithm,
    setup: Setup,
    id: string,
    randomOf?: (id: string) => Random,
    wipes?: number,
  ) {
    this.id = id;
    this.disk = algorithm.createDisk(id, setup, wipes);
    this.#termOf = (message) => algorithm.termOf(message);
    this.#witness = algorithm.createWitness(id, (fact) => this.#output.facts.push(fact));
    this.#isDurable = setup.durableMachines;
    this.#hasLeases = setup.leases ?? false;
    // The schedule decides when timers fire, so it is enough that the nodes' timeouts differ.
    const fraction = nodeNames(setup.nodes).indexOf(id) / setup.nodes;
    const constant: Random = { next: () => fraction, fork: () => constant };
    this.#createRandom = () => randomOf?.(id) ?? constant;
    this.#start();
  }

  get core(): ExploredCore {
    return this.#core;
  }

  get isLeader(): boolean {
    return this.#core.role === "leader";
  }

  get term(): number {
    return this.#core.server.term;
  }

  get pendingWrites(): number {
    return this.disk.pending.length;
  }

  get hasTasks(): boolean {
    return this.#tasks.length > 0;
  }

  get isSendingSnapshot(): boolean {
    return this.#sending.length > 0;
  }

  /** The last entry that the state machine has applied. */
  get applied(): LogPosition {
    return this.#applied;
  }

  /** Throws if the core does, or if a condition is violated. */
  step(input: Input): Output {
    if (this.#batch === "open" && !this.#joinsBatch(input)) this.#carryOut();
    // A witness must see each election and each commit of a leader on its own.
    const mayWait =
      this.#batch === "requested" &&
      (input.action === "receives" ? this.#core.role === "follower" : this.#joinsBatch(input));
    this.#batch = undefined;
    this.#witness.before(this.#core);
    this.#give(input);
    if (mayWait) this.#batch = "open";
    else this.#carryOut();
    const output = this.#output;
    this.#output = noOutput();
    return output;
  }

  #joinsBatch(input: Input): boolean {
    if (input.action === "receives")
      return input.message.type !== "snapshot" && this.#termOf(input.message) <= this.term;
    return input.action === "proposes" || input.action === "reads";
  }

  get #reads(): ReadPath {
    return (this.#readPath ??= new ReadPath(this.#core, this.time, this.#hasLeases));
  }

  #give(input: Input): unknown {
    const core = this.#core;
    switch (input.action) {
      case "receives":
        return this.#receive(input.from, input.message);
      case "calls":
        return input.call(core);
      case "writes":
        return this.#completeWrite();
      case "stores":
        return this.#storeRecord();
      case "finishes":
        return this.#tasks.shift()?.();
      case "ends-sending":
      case "fails-sending":
        return this.#endSending(input.action === "ends-sending");
      case "batches":
        return (this.#batch = "requested");
      case "ticks":
        return this.#tick(TIMING.heartbeatMs);
      case "waits":
        return this.#tick((TIMING.electionTimeoutMs - TIMING.heartbeatMs) / 2);
      case "times-out":
        return this.#tick(2 * TIMING.electionTimeoutMs);
      case "sleeps":
        return (this.time.wallMs += TIMING.electionTimeoutMs);
      case "suspects":
        return core.server.leader !== undefined && core.suspect(core.server.leader);
      case "proposes":
        return this.#propose();
      case "reads":
        return this.#reads.read(this.conditions?.reading() ?? (() => {}));
      case "restarts":
        this.conditions?.crashing();
        return this.#start();
      case "compacts":
        return this.#compact(input.keepEntries);
      case "hands-over":
        return this.#reads.handOver();
      case "transfers":
        return this.#reads.transferTo(input.to);
      case "reconfigures":
        return this.#reconfigure(input.change, input.force);
    }
  }

  #start(): void {
    this.#tasks = [];
    this.#sending = [];
    this.#readPath = undefined;
    this.#core = this.disk.start(this.#createRandom());
    this.#witness.before(this.#core);
    const { snapshot } = this.#core.server;
    if (!this.#isDurable || this.#applied.index < snapshot.index) this.#applied = snapshot;
    if (this.#isDurable) this.#core.appliedBefore?.(this.#applied.index, this.#applied.term);
  }

  #tick(ms: number): void {
    if (this.#hasLeases) {
      this.time.monotonicMs += ms;
      this.time.wallMs += ms;
    }
    this.#core.tick(ms);
  }

  #propose(): void {
    const payload = Buffer.from(`${this.id}.${++this.#requests}`);
    const index = this.#core.propose(payload);
    if (typeof index === "number") this.conditions?.proposed(index, payload);
  }

  #reconfigure(change: MembershipChange, force: boolean): void {
    const id = ++this.#requests;
    if (this.#core.reconfigure(id, change, force) === "begun")
      this.conditions?.changeBegun(id, change);
  }

  #receive(from: string, message: ExploredMessage): void {
    const core = this.#core;
    if (message.type !== "snapshot") {
      this.conditions?.receiving(from, message);
      return core.receive(from, message);
    }
    const { term, last, members } = message as SnapshotMessage;
    if (!core.wantsSnapshot(term, last)) return core.snapshotDeclined?.(from, term, last);
    this.#tasks.push(() => {
      this.#storeSnapshot(last, members);
      core.snapshotReceived(from, core.server.leader === from ? this.term : term, last, members);
    });
  }

  #storeRecord(): void {
    const record = this.disk.storeRecord();
    if (!record) return;
    this.conditions?.usedDisk({ kind: "record stored" });
    this.#witness.stored(record);
  }

  #completeWrite(): void {
    const [write] = this.disk.pending;
    if (!write) return;
    for (const stored of this.disk.storeWrite()) this.#witness.stored(stored);
    this.conditions?.usedDisk({ kind: "write completed" });
    this.#core.persisted(write.persisted());
  }

  #storeSnapshot(last: LogPosition, members: Uint8Array | undefined): void {
    this.disk.storeSnapshot(last, members);
    this.conditions?.usedDisk({ kind: "snapshot stored", last, members });
  }

  #membersAt(last: LogPosition): Uint8Array | undefined {
    const members = this.#core.membersAt?.(last.index);
    this.conditions?.snapshotBuilt(last, members);
    return members;
  }

  #compact(keepEntries: number): void {
    const core = this.#core;
    const last = this.#applied;
    if (last.index <= core.server.snapshot.index) return;
    const members = this.#membersAt(last);
    this.#tasks.push(() => {
      this.#storeSnapshot(last, members);
      if (last.index <= core.server.snapshot.index) return;
      const base = core.compact(last, keepEntries);
      this.disk.compact(base);
      this.conditions?.usedDisk({ kind: "compacted", base });
    });
  }

  #carryOut(): void {
    const core = this.#core;
    const ready = core.ready();
    const changesEnded = core.takeChangesEnded();
    const { write, restore } = ready;
    this.#witness.after(core, ready);
    this.#output.readies.push(ready);
    for (const end of changesEnded) this.#output.changesEnded.push(end);
    for (const { to, message } of ready.messages) this.#send(to, message);
    if (write) {
      this.disk.pending.push(write);
      this.conditions?.usedDisk({ kind: "write issued", write });
    }
    this.conditions?.check(ready, changesEnded);
    this.#readPath?.settle(ready);
    if (restore && restore.index > this.#applied.index) this.#applied = restore;
    [...ready.committed].forEach((entry, at) => this.#apply(ready.firstCommittedIndex + at, entry));
    for (const range of ready.entriesToRead ?? []) this.#readEntries(range);
    for (const to of ready.snapshotsToSend) this.#sendSnapshot(to);
  }

  #readEntries({ to, first, last }: EntriesToRead): void {
    const entries = Array.from({ length: last - first + 1 }, (_, at) => {
      const entry = this.disk.entryAt(first + at);
      if (entry) return entry;
      throw new Error(`${this.id} has entry ${first + at} neither in memory nor on disk`);
    });
    this.conditions?.usedDisk({ kind: "read", first, entries });
    this.#tasks.push(() => this.#core.entriesRead?.(to, first, entries));
  }

  /** A durable machine has no snapshot file, and sends its current state. */
  #sendSnapshot(to: string): void {
    const last = this.#isDurable ? this.#applied : this.disk.snapshot;
    const members = this.#isDurable ? this.#membersAt(last) : this.disk.members;
    const snapshot: SnapshotMessage = { type: "snapshot", term: this.term, last, members };
    this.#core.snapshotBegun?.(to, last.index);
    this.#sending.push({ to, index: last.index });
    this.#send(to, snapshot);
  }

  #endSending(hasArrived: boolean): void {
    const sent = this.#sending.shift();
    if (sent) this.#core.snapshotSent(sent.to, hasArrived ? sent.index : 0, hasArrived);
  }

  #send(to: string, message: ExploredMessage): void {
    this.#output.sent.push({ from: this.id, to, message });
  }

  #apply(index: number, entry: Entry): void {
    const last = this.#applied.index;
    if (index <= last) return;
    if (index > last + 1) throw new Error(`${this.id} would apply entry ${index} after ${last}`);
    if (this.#isDurable && this.disk.contradicts(index, entry)) {
      throw new Error(`the durable machine of ${this.id} contradicts its log at index ${index}`);
    }
    this.#applied = { index, term: entry.term };
  }
}

function noOutput(): Output {
  return { sent: [], facts: [], readies: [], changesEnded: [] };
}
