import { ByteReader, ByteWriter, formatClusterId, trySend } from "@quorate/replication/internal";
import type { Clock, Timer } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import {
  decideVote,
  isPending,
  testify,
  type Testimony,
  withPeer,
} from "../core/admission-rules.ts";
import { type Greeter, isForeign, withClusterId, withNewClusterId } from "../core/cluster-rules.ts";
import type { Identity } from "../core/identity.ts";
import type { QuorumSystem } from "../core/quorum/quorum-system.ts";
import { PaxosError } from "../paxos-error.ts";
import type { IdentityStorage } from "../storage/identity-record.ts";

/**
 * A greeting has the sender's storage ID, the receiver's ID that it responds to (or 0), the
 * testimony about that ID, and whether the sender wants a response. The sender's cluster ID
 * follows, if it has one.
 */
const GREETING_BYTES = 8 + 8 + 1 + 1;
const TESTIMONIES: readonly Testimony[] = ["objects", "abstains", "vouches"];
/** Limits the greetings of a node that is not waiting. A peer that starts later greets it. */
const MAX_ROUNDS = 50;
/** Maximum number of peers whose cluster is remembered. The oldest is greeted again. */
const MAX_PEERS = 256;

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
  /** The storage ID that the configuration has for an acceptor that joined later. */
  readonly pinned?: (node: string) => number | undefined;
  /** Whether this node acts as an acceptor. */
  readonly votes: () => boolean;
  /** Called when most acceptors belong to another cluster. The node must stop. */
  readonly outvoted: (error: PaxosError) => void;
  readonly changed: (identity: Identity) => void;
  readonly failed: (error: unknown) => void;
}

/** Exchanges IDs among nodes, and carries out `admission-rules.ts` and `cluster-rules.ts`. */
export class Admission {
  readonly #parts: Parts;
  /** Each peer's testimony about this node's storage ID, since the acceptors last changed. */
  readonly #responses = new Map<string, Testimony>();
  /** Each peer's cluster, by its latest greeting that showed it. */
  readonly #peers = new Map<string, "same" | Greeter>();
  /** The latest message for each peer that has not shown its cluster yet. */
  readonly #unsent = new Map<string, () => void>();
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

  /**
   * Whether to exchange messages with a peer. They carry no cluster ID, so after each start a node
   * with data waits for the peer's greeting, which this requests.
   */
  trusts(peer: string): boolean {
    const state = this.#peers.get(peer);
    if (state === "same" || peer === this.#identity.node) return true;
    if (!state && isPending(this.#identity) && this.#clusterId === undefined) return true;
    this.#greet(peer, 0, "abstains", true);
    return false;
  }

  /** Calls `send` now or after the peer's greeting, unless a later message replaces it. */
  whenTrusted(peer: string, send: () => void): void {
    if (this.trusts(peer)) send();
    else if (this.#unsent.size < MAX_PEERS) this.#unsent.set(peer, send);
  }

  /** Describes those of `peers` that belong to another cluster. By default, of the acceptors. */
  mismatch(peers: readonly string[] = this.#parts.quorums().nodes): string | undefined {
    const named = (node: string, id: number | undefined): string =>
      id === undefined ? node : `${node} (${formatClusterId(id)})`;
    const others = this.#foreign(peers).map(({ node, clusterId }) => named(node, clusterId));
    if (others.length === 0) return undefined;
    return (
      `the data of ${named(this.#identity.node, this.#clusterId)} belongs to another cluster than ` +
      `that of ${others.join(", ")}. Start the node that has the wrong directory with its own, or ` +
      "with an empty one"
    );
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

  get #clusterId(): number | undefined {
    return this.#identity.admission?.clusterId;
  }

  #foreign(peers: readonly string[]): readonly Greeter[] {
    return peers.map((peer) => this.#peers.get(peer)).filter((state) => typeof state === "object");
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
    for (const peer of this.#silent) this.#greet(peer, 0, "abstains", true);
  }

  #greet(to: string, storageId: number, testimony: Testimony, wantsResponse: boolean): void {
    const greeting = new ByteWriter(GREETING_BYTES + 8)
      .number(this.#identity.storageId)
      .number(storageId)
      .byte(TESTIMONIES.indexOf(testimony))
      .byte(Number(wantsResponse));
    if (this.#clusterId !== undefined) greeting.number(this.#clusterId);
    trySend(this.#parts.transport, to, this.#parts.protocol, greeting.finish());
  }

  #receive(from: string, bytes: Uint8Array): void {
    if (bytes.length < GREETING_BYTES) return;
    const { isInitial, pinned } = this.#parts;
    const reader = new ByteReader(bytes);
    const storageId = reader.float();
    const isResponse = reader.float() === this.#identity.storageId;
    const response = TESTIMONIES[reader.byte()];
    const wantsResponse = reader.byte() === 1;
    const clusterId = bytes.length >= GREETING_BYTES + 8 ? reader.float() : undefined;
    if (!isId(storageId) || !isId(clusterId ?? 1) || !response) return;
    const known = [this.#identity.admission?.peers.get(from), pinned?.(from)];
    const peer: Greeter = {
      node: from,
      storageId,
      clusterId,
      isRecognized: known.includes(storageId),
      testimony: isResponse ? response : undefined,
    };
    const verdict = isForeign(this.#identity, peer);
    if (verdict === true) this.#reject(peer);
    if (verdict === false) this.#accept(peer);
    if (!wantsResponse) return;
    const areInitial = isInitial(from) && isInitial(this.#identity.node);
    const testimony = testify(this.#identity, from, storageId, areInitial);
    const respond = (): void => {
      const isMissing = verdict === undefined || (!verdict && this.#silent.includes(from));
      this.#greet(from, storageId, testimony, isMissing);
    };
    this.#saved.then(respond).catch(this.#parts.failed);
  }

  #accept({ node, storageId, clusterId, testimony }: Greeter): void {
    const { isInitial, quorums } = this.#parts;
    this.#track(node, "same");
    if (isInitial(node)) this.#save(withPeer(this.#identity, node, storageId));
    if (quorums().nodes.includes(node)) this.#save(withClusterId(this.#identity, clusterId));
    if (testimony && this.#silent.includes(node)) {
      this.#responses.set(node, testimony);
      if (this.#silent.length === 0) this.#timer?.cancel();
      this.#decide();
    }
    this.#unsent.get(node)?.();
    this.#unsent.delete(node);
  }

  /** A stray node must not stop a healthy one, so that takes a majority of the acceptors. */
  #reject(peer: Greeter): void {
    const { quorums, votes, outvoted } = this.#parts;
    const { nodes } = quorums();
    this.#track(peer.node, peer);
    if (!votes() || this.#foreign(nodes).length <= nodes.length / 2) return;
    outvoted(new PaxosError("wrong-directory", this.mismatch()!));
  }

  #track(peer: string, state: "same" | Greeter): void {
    this.#peers.set(peer, state);
    if (this.#peers.size > MAX_PEERS) this.#peers.delete(this.#peers.keys().next().value!);
  }

  #decide(): void {
    const { isInitial, quorums, votes } = this.#parts;
    if (isInitial(this.#identity.node)) {
      this.#save(decideVote(this.#identity, this.#responses, quorums()));
    }
    if (!votes() || this.#silent.length > 0 || this.#clusterId !== undefined) return;
    this.#save(withNewClusterId(this.#identity));
    // An acceptor that joined later knows other storage IDs, so the results must be compared.
    const { nodes } = quorums();
    if (nodes.every(isInitial)) return;
    for (const peer of nodes)
      if (peer !== this.#identity.node) this.#greet(peer, 0, "abstains", true);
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

function isId(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 1;
}
