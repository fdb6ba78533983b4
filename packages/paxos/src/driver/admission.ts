import { ByteReader, ByteWriter, trySend } from "@quorate/replication/internal";
import type { Clock, Timer } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import {
  decideVote,
  isPending,
  testify,
  type Testimony,
  withPeer,
} from "../core/admission-rules.ts";
import type { Identity } from "../core/identity.ts";
import type { QuorumSystem } from "../core/quorum/quorum-system.ts";
import type { IdentityStorage } from "../storage/identity-record.ts";

/**
 * A greeting has the sender's storage ID, the receiver's ID that it responds to (or 0), the
 * testimony about that ID, and whether the sender wants a response.
 */
const GREETING_BYTES = 8 + 8 + 1 + 1;
const TESTIMONIES: readonly Testimony[] = ["objects", "abstains", "vouches"];
/** Limits the greetings of a node that is not waiting. A peer that starts later greets it. */
const MAX_ROUNDS = 50;

interface Parts {
  readonly transport: Transport;
  readonly protocol: string;
  readonly storage: IdentityStorage;
  readonly clock: Clock;
  readonly retransmitMs: number;
  /** The current acceptors. Returns the same object until they change. */
  readonly quorums: () => QuorumSystem;
  /** Whether a node has been an acceptor since the cluster was created. */
  readonly isInitial: (node: string) => boolean;
  readonly changed: (identity: Identity) => void;
  readonly failed: (error: unknown) => void;
}

/** Exchanges storage IDs among acceptors, and carries out `core/admission-rules.ts`. */
export class Admission {
  readonly #parts: Parts;
  /** Each peer's testimony about this node's storage ID, since the acceptors last changed. */
  readonly #responses = new Map<string, Testimony>();
  #identity: Identity;
  /**
   * The latest write of the identity. A response waits for it, so that a crash cannot make this
   * node forget a storage ID that it has vouched for.
   */
  #saved: Promise<void> = Promise.resolve();
  #greeted: QuorumSystem | undefined;
  #timer: Timer | undefined;
  #unsubscribe: Unsubscribe | undefined;

  constructor(parts: Parts, loaded: Identity) {
    this.#parts = parts;
    this.#identity = loaded;
  }

  get identity(): Identity {
    return this.#identity;
  }

  /** Whether the node waits, but counts as a voter in its status because of `bootstrap: true`. */
  get isPresumedVoter(): boolean {
    return this.#identity.votes && this.#isWaiting;
  }

  start(): void {
    const { transport, protocol } = this.#parts;
    this.#unsubscribe = transport.onMessage(protocol, (from, bytes) => this.#receive(from, bytes));
    this.update();
  }

  /** Greets the acceptors again if they have changed. */
  update(): void {
    const quorums = this.#parts.quorums();
    if (quorums === this.#greeted) return;
    this.#greeted = quorums;
    this.#responses.clear();
    this.#decide();
    this.#greetSilent(1);
  }

  /** Returns the reason why the node is still waiting for its vote, if it is. */
  explain(): string | undefined {
    if (!this.#isWaiting || [...this.#responses.values()].includes("abstains")) return undefined;
    return (
      `${this.#identity.node} has no data and does not vote yet: ${this.#silent.join(", ")} must ` +
      "say whether it had data before. Start them, or check that they are reachable"
    );
  }

  /** Resolves when no write is in flight. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    this.#unsubscribe?.();
    await this.#saved.catch(() => {}); // Reported through `failed`.
  }

  get #isWaiting(): boolean {
    return isPending(this.#identity) && this.#parts.isInitial(this.#identity.node);
  }

  /** The acceptors whose response this node is missing. */
  get #silent(): readonly string[] {
    const nodes = this.#greeted?.nodes ?? [];
    const { node } = this.#identity;
    if (!nodes.includes(node)) return [];
    return nodes.filter((peer) => peer !== node && !this.#responses.has(peer));
  }

  #greetSilent(round: number): void {
    const { clock, retransmitMs } = this.#parts;
    this.#timer?.cancel();
    if (this.#silent.length === 0 || (round > MAX_ROUNDS && !this.#isWaiting)) return;
    this.#timer = clock.setTimer(retransmitMs, () => this.#greetSilent(round + 1));
    for (const peer of this.#silent) this.#greet(peer, 0, "abstains");
  }

  #greet(to: string, storageId: number, testimony: Testimony): void {
    const greeting = new ByteWriter(GREETING_BYTES)
      .number(this.#identity.storageId)
      .number(storageId)
      .byte(TESTIMONIES.indexOf(testimony))
      .byte(Number(this.#silent.includes(to)));
    trySend(this.#parts.transport, to, this.#parts.protocol, greeting.finish());
  }

  #receive(from: string, bytes: Uint8Array): void {
    if (bytes.length < GREETING_BYTES) return;
    const { isInitial } = this.#parts;
    const reader = new ByteReader(bytes);
    const storageId = reader.float();
    const isResponse = reader.float() === this.#identity.storageId;
    const response = TESTIMONIES[reader.byte()];
    const wantsResponse = reader.byte() === 1;
    if (!Number.isSafeInteger(storageId) || storageId < 1 || !response) return;
    if (isInitial(from)) this.#save(withPeer(this.#identity, from, storageId));
    if (isResponse && this.#silent.includes(from)) {
      this.#responses.set(from, response);
      if (this.#silent.length === 0) this.#timer?.cancel();
      this.#decide();
    }
    if (!wantsResponse) return;
    const areInitial = isInitial(from) && isInitial(this.#identity.node);
    const testimony = testify(this.#identity, from, storageId, areInitial);
    this.#saved.then(() => this.#greet(from, storageId, testimony)).catch(this.#parts.failed);
  }

  #decide(): void {
    const { isInitial, quorums } = this.#parts;
    if (!isInitial(this.#identity.node)) return;
    this.#save(decideVote(this.#identity, this.#responses, quorums()));
  }

  /** The core need not wait for the write, because its promises are written after it. */
  #save(identity: Identity): void {
    const { storage, changed, failed } = this.#parts;
    if (identity === this.#identity) return;
    this.#identity = identity;
    this.#saved = storage.saveIdentity(identity);
    this.#saved.catch(failed);
    changed(identity);
  }
}
