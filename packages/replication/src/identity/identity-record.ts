import type { Random } from "@quorate/runtime";
import type { LogPosition } from "../core/entry.ts";
import { randomId } from "../core/random-id.ts";
import { NO_STORAGE_ID, type PeerIdentity } from "./core/admission-rules.ts";

/** The stored form of an `IdentityRecord`: a durable map of numbers. */
export interface StorageIds {
  /** Available after the storage is loaded. */
  readonly known: ReadonlyMap<string, number>;
  /**
   * Records an ID. It is durable when the promise resolves. Overlapping calls must become durable
   * in call order, because a join position is recorded with two of them.
   */
  note(node: string, storageId: number): Promise<void>;
  /**
   * Durably records that this node must not vote, because other nodes know it by another storage
   * ID. Only for an algorithm in which such a node can continue without a vote.
   */
  disown?(): Promise<void>;
}

/** A storage ID is stored under its node's name. No node can have the empty name. */
export const CLUSTER_ID_KEY = "";
const JOIN_TERM_KEY = "\0joined-term";
const JOIN_INDEX_KEY = "\0joined-index";
const PEER_JOIN_INDEX_PREFIX = `${JOIN_INDEX_KEY}:`;

/** A node's durable knowledge of its own identity, its cluster's and its peers'. */
export class IdentityRecord {
  /**
   * Whether this node started without data and found another voter without data, so that they may
   * be creating a cluster. Not stored: a node that is still blank asks the voters at each start.
   */
  isBootstrapping = false;
  readonly #stored: StorageIds;
  readonly #nodeId: string;
  #peersDurable: Promise<void> = Promise.resolve();

  constructor(stored: StorageIds, nodeId: string) {
    this.#stored = stored;
    this.#nodeId = nodeId;
  }

  /** A random number that is generated with the node's data and lost with it. */
  get storageId(): number | undefined {
    return this.#stored.known.get(this.#nodeId);
  }

  /** Returns the storage ID, after creating and recording one if there is none. */
  async ensureStorageId(random: Random): Promise<number> {
    if (this.storageId !== undefined) return this.storageId;
    const storageId = randomId(random);
    await this.#stored.note(this.#nodeId, storageId);
    return storageId;
  }

  get clusterId(): number | undefined {
    return this.#stored.known.get(CLUSTER_ID_KEY);
  }

  setClusterId(id: number): Promise<void> {
    return this.#stored.note(CLUSTER_ID_KEY, id);
  }

  /**
   * The position of the configuration that this node joined under, or index 0 for an initial voter.
   * A node that reuses the name of a removed voter catches up through old configurations in which
   * that name votes. Acting on one of them could elect a second leader, so the node neither votes
   * nor campaigns before its log has reached this position.
   */
  get joinPosition(): LogPosition {
    const { known } = this.#stored;
    return { term: known.get(JOIN_TERM_KEY) ?? 0, index: known.get(JOIN_INDEX_KEY) ?? 0 };
  }

  /** Records a position that a voter reported, unless a later one is already recorded. */
  async advanceJoinPosition({ term, index }: LogPosition): Promise<void> {
    const known = this.joinPosition;
    if (term < known.term || (term === known.term && index <= known.index)) return;
    const stored = this.#stored;
    await Promise.all([stored.note(JOIN_INDEX_KEY, index), stored.note(JOIN_TERM_KEY, term)]);
  }

  async clearJoinPosition(): Promise<void> {
    if (this.joinPosition.index === 0) return;
    await Promise.all([this.#stored.note(JOIN_TERM_KEY, 0), this.#stored.note(JOIN_INDEX_KEY, 0)]);
  }

  /** Whether a storage ID was ever recorded for the peer, even if it has been dropped since. */
  hasMet(name: string): boolean {
    return this.#stored.known.has(name);
  }

  peer(name: string): PeerIdentity {
    const { known } = this.#stored;
    return {
      storageId: known.get(name) ?? NO_STORAGE_ID,
      joinIndex: known.get(PEER_JOIN_INDEX_PREFIX + name) ?? 0,
    };
  }

  /** Resolves when this and all earlier changes to peers are durable, even if nothing changes. */
  setPeer(name: string, { storageId, joinIndex }: PeerIdentity): Promise<void> {
    const known = this.peer(name);
    if (storageId !== known.storageId) this.#writePeer(name, storageId);
    if (joinIndex !== known.joinIndex) this.#writePeer(PEER_JOIN_INDEX_PREFIX + name, joinIndex);
    return this.#peersDurable;
  }

  /** Lets a peer return with any data. */
  dropStorageId(name: string): Promise<void> {
    return this.#stored.note(name, NO_STORAGE_ID);
  }

  /** Drops the storage IDs and join indexes of all peers. */
  dropPeers(): Promise<void> {
    const ownKeys = [this.#nodeId, CLUSTER_ID_KEY, JOIN_TERM_KEY, JOIN_INDEX_KEY];
    for (const [key, value] of Array.from(this.#stored.known)) {
      if (!ownKeys.includes(key) && value !== 0) this.#writePeer(key, 0);
    }
    return this.#peersDurable;
  }

  get canDisown(): boolean {
    return this.#stored.disown !== undefined;
  }

  /** Same as `StorageIds.disown`. */
  disown(): Promise<void> | undefined {
    return this.#stored.disown?.();
  }

  #writePeer(key: string, value: number): void {
    const written = this.#stored.note(key, value);
    this.#peersDurable = Promise.all([this.#peersDurable, written]).then(() => {});
  }
}
