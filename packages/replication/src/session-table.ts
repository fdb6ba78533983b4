import { LruMap } from "@quorate/runtime/internal";
import { ByteReader } from "./core/byte-reader.ts";
import { ByteWriter } from "./core/byte-writer.ts";
import type { SessionCommand } from "./session.ts";
import { readLimits, type SessionLimits, writeLimits } from "./session-options.ts";

export interface Session {
  lastUsedMs: number;
  /** Results of lower sequence numbers have been discarded. */
  discardedBelow: number;
  readonly results: Map<number, Uint8Array>;
  /** Value of the table's use counter when this session was last used. */
  lastUse: number;
  /** The nonce that the client opened the session with. */
  nonce: number | undefined;
}

/** The state of a session's command before it is applied. */
export type Lookup =
  | { readonly kind: "new"; readonly session: Session }
  /** `lookUp` has reported the command as new, and its result is still missing. */
  | { readonly kind: "pending" }
  | { readonly kind: "applied"; readonly result: Uint8Array }
  | { readonly kind: "expired" };

/** Stands in for the result of a command between `lookUp` and `remember`. */
const PENDING = new Uint8Array(0);

/** Random session IDs start here, above every log index, and remain safe integers. */
const FIRST_RANDOM_ID = 2 ** 52;

/**
 * The replicated session state. It is deterministic and part of every snapshot. It uses log time,
 * so all nodes expire a session at the same entry.
 *
 * Source: D. Ongaro, "Consensus: Bridging Theory and Practice" (2014), §6.3.
 */
export class SessionTable {
  /** The latest limits in the log. Undefined if it has none, as in a log of 0.2.0. */
  recordedLimits: SessionLimits | undefined;
  readonly #ownLimits: SessionLimits;
  readonly #sessions = new LruMap<number, Session>();
  readonly #idsByNonce = new Map<number, number>();
  #timeMs = 0;
  /** Numbers each use, so that `load` can restore the LRU order. Log times can be equal. */
  #uses = 0;
  /** Sessions used, opened or expired since the last call of `changes`, if changes are tracked. */
  readonly #changed: Set<number> | undefined;

  constructor(ownLimits: SessionLimits, tracksChanges: boolean = false) {
    this.#ownLimits = ownLimits;
    this.#changed = tracksChanges ? new Set() : undefined;
  }

  /** The latest log time. It never decreases. */
  get timeMs(): number {
    return this.#timeMs;
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** Advances log time and expires idle sessions. */
  advanceTo(timeMs: number): void {
    this.#timeMs = Math.max(this.#timeMs, timeMs);
    while (this.#sessions.oldest) {
      const { key: id, value: session } = this.#sessions.oldest;
      if (session.lastUsedMs + this.#limits.sessionTtlMs > this.#timeMs) break;
      this.#delete(id);
    }
  }

  /**
   * Opens a session with the given ID, expiring the least recently used one if the table is full.
   */
  open(id: number, nonce?: number): void {
    if (this.#sessions.size >= this.#limits.maxSessions) {
      this.#delete(this.#sessions.oldest!.key);
    }
    if (nonce !== undefined) this.#idsByNonce.set(nonce, id);
    this.#use(id, { discardedBelow: 1, results: new Map(), lastUsedMs: 0, lastUse: 0, nonce });
  }

  /**
   * Opens a session with a random ID, or returns the live session that has the same nonce.
   *
   * The ID must not depend on the nonce. Otherwise a delayed duplicate of the request could bring
   * an expired session back without its results, and a retried command would be applied twice.
   * Adding the index keeps IDs distinct if a seeded generator repeats itself after a restart.
   */
  openRandom(index: number, seed: number, nonce: number | undefined): number {
    const existing = nonce === undefined ? undefined : this.#idsByNonce.get(nonce);
    if (existing !== undefined) return existing;
    let offset = ((seed % FIRST_RANDOM_ID) + index) % FIRST_RANDOM_ID;
    while (this.#sessions.get(FIRST_RANDOM_ID + offset)) offset = (offset + 1) % FIRST_RANDOM_ID;
    this.open(FIRST_RANDOM_ID + offset, nonce);
    return FIRST_RANDOM_ID + offset;
  }

  /** Returns the ID of the live session that was opened with `nonce`. */
  idOf(nonce: number): number | undefined {
    return this.#idsByNonce.get(nonce);
  }

  /**
   * Looks up a command, marks its session as used, and discards the results the client has
   * received. A new command counts against `maxResultsPerSession` from now on, so that the next
   * lookup does not depend on how a node divides the log into batches. Pass its result to `remember`.
   */
  lookUp({ sessionId, sequence, answeredBelow }: SessionCommand): Lookup {
    const session = this.#sessions.get(sessionId);
    if (!session) return { kind: "expired" };
    // `answeredBelow` is at most `sequence`, so `discardBelow` leaves this result.
    const result = session.results.get(sequence);
    if (result === PENDING) return { kind: "pending" };
    this.#use(sessionId, session);
    discardBelow(session, answeredBelow);
    if (result) return { kind: "applied", result };
    if (sequence < session.discardedBelow) return { kind: "expired" };
    session.results.set(sequence, PENDING);
    if (session.results.size > this.#limits.maxResultsPerSession) {
      discardBelow(session, smallest(session.results.keys()) + 1);
    }
    return { kind: "new", session };
  }

  /** Returns the retained result of an applied command, without changing the table. */
  resultOf({ sessionId, sequence }: SessionCommand): Uint8Array | undefined {
    const result = this.#sessions.get(sessionId)?.results.get(sequence);
    return result === PENDING ? undefined : result;
  }

  /** Retains the result of a command that `lookUp` reported as new. */
  remember(session: Session, sequence: number, result: Uint8Array): void {
    // A later command in the same batch may already have acknowledged this one.
    if (sequence >= session.discardedBelow) session.results.set(sequence, result);
  }

  /**
   * Encodes the table for a snapshot. The cluster ID, the nonces and the limits follow the sessions,
   * and are omitted if there are none. A release that does not know them ignores them.
   */
  encode(clusterId?: number): Uint8Array {
    const sessions = [...this.#sessions];
    const nonces = this.#idsByNonce;
    const limits = this.recordedLimits;
    const length = sessions.reduce((sum, [, session]) => sum + 8 + bytesOf(session), 56);
    const writer = new ByteWriter(length).number(this.#timeMs).number(sessions.length);
    for (const [id, session] of sessions) write(writer.number(id), session);
    if (clusterId === undefined && nonces.size === 0 && !limits) return writer.finish();
    writer.number(clusterId ?? 0).number(nonces.size);
    for (const [id, { nonce }] of sessions) if (nonce) writer.number(id).number(nonce);
    if (limits) writeLimits(writer, limits);
    return writer.finish();
  }

  /** Replaces the table with the output of `encode`, and returns the cluster ID stored with it. */
  decode(bytes: Uint8Array): number | undefined {
    const reader = new ByteReader(bytes);
    const timeMs = reader.float();
    const sessions = new Map<number, Session>();
    for (let left = reader.number(); left > 0; left--) {
      const id = reader.number();
      sessions.set(id, read(reader, ++this.#uses));
      this.#changed?.add(id);
    }
    const clusterId = reader.isAtEnd ? 0 : reader.number();
    for (let left = reader.isAtEnd ? 0 : reader.number(); left > 0; left--) {
      const session = sessions.get(reader.number());
      const nonce = reader.number();
      if (session) session.nonce = nonce;
    }
    this.recordedLimits = reader.isAtEnd ? undefined : readLimits(reader);
    this.#replace(timeMs, sessions);
    return clusterId || undefined;
  }

  /**
   * Yields a record for each session that changed since the last call, or `undefined` if it
   * expired. A durable state machine stores these records.
   */
  *changes(): Generator<readonly [id: number, Uint8Array | undefined]> {
    for (const id of this.#changed ?? []) {
      const session = this.#sessions.get(id);
      yield [id, session && encodeRecord(session)];
    }
    this.#changed?.clear();
  }

  /** Replaces the table with the latest record that `changes` yielded for each session. */
  load(timeMs: number, records: Iterable<readonly [id: number, Uint8Array]>): void {
    const sessions = [...records].map(([id, bytes]) => [id, decodeRecord(bytes)] as const);
    // The order decides which session expires first, so it must be restored exactly.
    sessions.sort(([, a], [, b]) => a.lastUse - b.lastUse);
    this.#replace(timeMs, new Map(sessions));
    this.#uses = sessions.at(-1)?.[1].lastUse ?? 0;
  }

  get #limits(): SessionLimits {
    return this.recordedLimits ?? this.#ownLimits;
  }

  #replace(timeMs: number, sessions: Map<number, Session>): void {
    this.#timeMs = timeMs;
    this.#sessions.clear();
    for (const [id, session] of sessions) this.#sessions.set(id, session);
    this.#idsByNonce.clear();
    for (const [id, { nonce }] of sessions) if (nonce) this.#idsByNonce.set(nonce, id);
  }

  #use(id: number, session: Session): void {
    session.lastUsedMs = this.#timeMs;
    session.lastUse = ++this.#uses;
    this.#sessions.set(id, session);
    this.#changed?.add(id);
  }

  #delete(id: number): void {
    const nonce = this.#sessions.get(id)?.nonce;
    if (nonce !== undefined) this.#idsByNonce.delete(nonce);
    this.#sessions.delete(id);
    this.#changed?.add(id);
  }
}

function encodeRecord(session: Session): Uint8Array {
  const writer = write(new ByteWriter(8 + bytesOf(session)).number(session.lastUse), session);
  if (session.nonce !== undefined) writer.number(session.nonce);
  return writer.finish();
}

function decodeRecord(bytes: Uint8Array): Session {
  const reader = new ByteReader(bytes);
  const session = read(reader, reader.number());
  if (!reader.isAtEnd) session.nonce = reader.number();
  return session;
}

/** Upper bound on the encoded size of a session, including its nonce. */
function bytesOf({ results, nonce }: Session): number {
  let bytes = nonce === undefined ? 24 : 40;
  for (const result of results.values()) bytes += 16 + result.length;
  return bytes;
}

function write(writer: ByteWriter, session: Session): ByteWriter {
  const { lastUsedMs, discardedBelow, results } = session;
  writer.number(lastUsedMs).number(discardedBelow).number(results.size);
  for (const [sequence, result] of results) {
    writer.number(sequence).number(result.length).raw(result);
  }
  return writer;
}

function read(reader: ByteReader, lastUse: number): Session {
  const lastUsedMs = reader.float();
  const discardedBelow = reader.number();
  const results = new Map<number, Uint8Array>();
  for (let count = reader.number(); count > 0; count--) {
    const sequence = reader.number();
    results.set(sequence, new Uint8Array(reader.raw(reader.number())));
  }
  return { discardedBelow, results, lastUsedMs, lastUse, nonce: undefined };
}

function discardBelow(session: Session, sequence: number): void {
  const { results, discardedBelow } = session;
  // The gap is usually one or two numbers, but a client may skip any number of them.
  if (sequence - discardedBelow <= results.size) {
    for (let at = discardedBelow; at < sequence; at++) results.delete(at);
  } else {
    for (const retained of results.keys()) if (retained < sequence) results.delete(retained);
  }
  session.discardedBelow = Math.max(session.discardedBelow, sequence);
}

function smallest(numbers: Iterable<number>): number {
  let least = Number.POSITIVE_INFINITY;
  for (const number of numbers) least = Math.min(least, number);
  return least;
}
