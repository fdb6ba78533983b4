import { type Envelope as Packet, SteppedCores } from "@quorate/sim/stepped-cores";
import { seededRandom } from "@quorate/runtime";
import type { AcceptorState } from "../src/core/acceptor-state.ts";
import { newIdentity, type Identity, nextIncarnation } from "../src/core/identity.ts";
import type { Message, QuorumSystem } from "../src/index.ts";
import type { Persisted } from "@quorate/replication/internal";
import { SynodCore, type SynodCoreOptions } from "../src/core/synod/synod-core.ts";
import type { Write } from "../src/core/persistence.ts";

export { isolated } from "@quorate/sim/stepped-cores";

/** The core treats values as opaque, so the tests use strings. */
export type Word = string;

export type Envelope = Packet<Message<Word>>;

/** A node's durable state and its writes in flight. */
interface CoreDisk {
  identity: Identity | undefined;
  state: AcceptorState<Word> | undefined;
  pending: Write<AcceptorState<Word>>[];
}

export const CORE_DEFAULTS: Omit<SynodCoreOptions, "quorums"> = {
  retransmitMs: 50,
  minBackoffMs: 50,
  maxBackoffMs: 1_600,
};

/** Synod cores with simulated disks. */
export class SynodCluster extends SteppedCores<
  Message<Word>,
  Persisted,
  Write<AcceptorState<Word>>,
  SynodCore<Word>,
  CoreDisk
> {
  readonly quorums: QuorumSystem;
  /** Called with each state that becomes durable. */
  onDurable: (id: string, state: AcceptorState<Word>) => void = () => {};
  readonly #seed: string;
  #boots = 0;

  constructor(quorums: QuorumSystem, seed = "test") {
    super();
    this.quorums = quorums;
    this.#seed = seed;
    for (const id of quorums.nodes) {
      this.disks.set(id, { identity: undefined, state: undefined, pending: [] });
      this.boot(id, true);
    }
  }

  get nodes(): readonly string[] {
    return this.quorums.nodes;
  }

  /** Starts a node from its disk. Writes in flight are lost. */
  boot(id: string, isBootstrap = false): void {
    const disk = this.disk(id);
    const random = seededRandom(`${this.#seed}/${id}/${this.#boots++}`);
    disk.pending = [];
    disk.identity = disk.identity
      ? nextIncarnation(disk.identity)
      : newIdentity(id, isBootstrap, random);
    const options = { ...CORE_DEFAULTS, quorums: this.quorums };
    this.cores.set(id, new SynodCore(options, disk.identity, disk.state, random));
  }

  /** Restarts a node with an empty disk. */
  wipe(id: string): void {
    this.disks.set(id, { identity: undefined, state: undefined, pending: [] });
    this.boot(id);
  }

  protected override store(id: string, write: Write<AcceptorState<Word>>): void {
    for (const state of write.records) this.onDurable(id, state);
    this.disk(id).state = write.records.at(-1)!;
  }

  propose(id: string, value: Word): void {
    this.act(id, (core) => core.propose(value));
  }

  chosenBy(id: string): Word | undefined {
    return this.core(id).chosen?.value;
  }

  /** Returns all messages of a type sent so far. */
  sentOf<T extends Message<Word>["type"]>(
    type: T,
  ): (Envelope & { message: Extract<Message<Word>, { type: T }> })[] {
    return this.sent.filter((envelope) => envelope.message.type === type) as never;
  }
}
