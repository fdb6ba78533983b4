import { type Entry, LOG_START, type LogPosition } from "@quorate/replication/driver";
import type { Random } from "@quorate/runtime";
import {
  type ExploredAlgorithm,
  type ExploredCore,
  type ExploredDisk,
  type ExploredMessage,
  type ExploredWrite,
  nodeNames,
  type Setup,
  TIMING,
  type Witness,
} from "./explored-algorithm.ts";

/** Something that happens to a node, other than the arrival of a message. */
export type LocalAction =
  /** Its oldest pending write completes. */
  | "writes"
  /** One heartbeat interval passes. */
  | "ticks"
  /** The longest election timeout passes. */
  | "times-out"
  /** Its connection to the leader closes. */
  | "suspects"
  | "proposes"
  | "restarts"
  | "compacts"
  | "hands-over";

export type Input =
  | { readonly action: LocalAction }
  | { readonly action: "reconfigures"; readonly voters: readonly string[] }
  | { readonly action: "receives"; readonly from: string; readonly message: ExploredMessage };

export interface Envelope {
  readonly from: string;
  readonly to: string;
  readonly message: ExploredMessage;
}

/** The effects of one input. */
export interface Output {
  readonly sent: Envelope[];
  readonly facts: unknown[];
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
  readonly #id: string;
  readonly #disk: ExploredDisk;
  readonly #witness: Witness;
  readonly #random: Random;
  readonly #isDurable: boolean;
  #core!: ExploredCore;
  #pending: ExploredWrite[] = [];
  #applied: LogPosition = LOG_START;
  #requests = 0;
  #output: Output = { sent: [], facts: [] };

  constructor(algorithm: ExploredAlgorithm, setup: Setup, id: string) {
    this.#id = id;
    this.#disk = algorithm.createDisk(id, setup);
    this.#witness = algorithm.createWitness(id, (fact) => this.#output.facts.push(fact));
    this.#isDurable = setup.durableMachines;
    // The schedule decides when timers fire, so it is enough that the nodes' timeouts differ.
    const fraction = nodeNames(setup.nodes).indexOf(id) / setup.nodes;
    this.#random = { next: () => fraction, fork: () => this.#random };
    this.#start();
  }

  get isLeader(): boolean {
    return this.#core.role === "leader";
  }

  get term(): number {
    return this.#core.server.term;
  }

  get pendingWrites(): number {
    return this.#pending.length;
  }

  /** The last entry that the state machine has applied. */
  get applied(): LogPosition {
    return this.#applied;
  }

  /** Throws if the core does, or if the state machine contradicts the log. */
  step(input: Input): Output {
    this.#witness.before(this.#core);
    this.#give(input);
    this.#carryOut();
    const output = this.#output;
    this.#output = { sent: [], facts: [] };
    return output;
  }

  #give(input: Input): unknown {
    const core = this.#core;
    switch (input.action) {
      case "receives":
        return this.#receive(input.from, input.message);
      case "writes":
        return this.#completeWrite();
      case "ticks":
        return core.tick(TIMING.heartbeatMs);
      case "times-out":
        return core.tick(2 * TIMING.electionTimeoutMs);
      case "suspects":
        return core.server.leader !== undefined && core.suspect(core.server.leader);
      case "proposes":
        return core.propose(Buffer.from(`${this.#id}.${++this.#requests}`));
      case "restarts":
        return this.#start();
      case "compacts":
        return this.#compact();
      case "hands-over":
        return core.handOver?.(undefined, true);
      case "reconfigures":
        return core.reconfigure(++this.#requests, { voters: input.voters });
    }
  }

  #start(): void {
    this.#pending = [];
    this.#core = this.#disk.start(this.#random);
    this.#witness.before(this.#core);
    const { snapshot } = this.#core.server;
    if (!this.#isDurable || this.#applied.index < snapshot.index) this.#applied = snapshot;
    if (this.#isDurable) this.#core.appliedBefore?.(this.#applied.index, this.#applied.term);
  }

  #receive(from: string, message: ExploredMessage): void {
    const core = this.#core;
    if (message.type !== "snapshot") return core.receive(from, message);
    const { term, last, members } = message as SnapshotMessage;
    if (!core.wantsSnapshot(term, last)) return core.snapshotDeclined?.(from, term, last);
    this.#disk.storeSnapshot(last, members);
    core.snapshotReceived(from, term, last, members);
  }

  #completeWrite(): void {
    const write = this.#pending.shift();
    if (!write) return;
    this.#disk.complete(write);
    this.#witness.stored(write);
    this.#core.persisted(write.persisted());
  }

  #compact(): void {
    const last = this.#applied;
    if (last.index <= this.#core.server.snapshot.index) return;
    this.#disk.storeSnapshot(last, this.#core.membersAt?.(last.index));
    this.#core.compact(last, 0);
  }

  #carryOut(): void {
    const core = this.#core;
    const ready = core.ready();
    this.#witness.after(core, ready);
    for (const { to, message } of ready.messages) this.#send(to, message);
    if (ready.write) this.#pending.push(ready.write);
    if (ready.restore && ready.restore.index > this.#applied.index) this.#applied = ready.restore;
    ready.committed.forEach((entry, at) => this.#apply(ready.firstCommittedIndex + at, entry));
    if (ready.snapshotsToSend.length === 0) return;
    const { term } = core.server;
    // A durable machine has no snapshot file, and sends its current state.
    const last = this.#isDurable ? this.#applied : core.server.snapshot;
    const members = core.membersAt?.(last.index);
    this.#witness.before(core);
    const snapshot: SnapshotMessage = { type: "snapshot", term, last, members };
    for (const to of ready.snapshotsToSend) {
      this.#send(to, snapshot);
      core.snapshotSent(to, last.index, true);
    }
    this.#carryOut();
  }

  #send(to: string, message: ExploredMessage): void {
    this.#output.sent.push({ from: this.#id, to, message });
  }

  #apply(index: number, entry: Entry): void {
    const last = this.#applied.index;
    if (index <= last) return;
    if (index > last + 1) throw new Error(`${this.#id} would apply entry ${index} after ${last}`);
    if (this.#isDurable && this.#disk.contradicts(index, entry)) {
      throw new Error(`the durable machine of ${this.#id} contradicts its log at index ${index}`);
    }
    this.#applied = { index, term: entry.term };
  }
}
