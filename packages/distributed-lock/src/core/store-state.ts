import type {
  Admission,
  AdmissionRequest,
  Blockers,
  Contender,
  JoinRequest,
  ContenderKey,
  Renewal,
  ContenderStatus,
  StoreSession,
} from "../store/coordination-store.ts";
import { NO_BLOCKERS } from "./admission.ts";
import { alongsideOf, fitsBehind } from "./tries.ts";

/** A change to a queue that watchers must be notified of. */
export type QueueChange =
  | { readonly kind: "gone"; readonly queue: string; readonly ref: string }
  | { readonly kind: "joined"; readonly queue: string };

interface Session {
  ttlMs: number;
  deadlineMs: number;
  /** The session's contenders, by place. */
  readonly contenders: Map<string, Contender>;
  /** Places that were left without a token. A delayed join of one of them is rejected. */
  readonly refused: Set<string>;
}

/**
 * A coordination store as a pure state machine, which the other stores are compared with. Time is
 * passed in as milliseconds of any monotonic clock. `takeChanges` returns the resulting events.
 */
export class StoreState {
  readonly #sessions = new Map<string, Session>();
  /** The contenders of each queue, in token order. */
  readonly #queues = new Map<string, Contender[]>();
  readonly #records = new Map<string, string>();
  #sessionsOpened = 0;
  #lastToken = 0n;
  /** No session expires before this time. */
  #nextDeadlineMs = Infinity;
  #changes: QueueChange[] = [];

  /** When to call `expire` next, or `Infinity` if there is no session. It may be too early. */
  get nextDeadlineMs(): number {
    return this.#nextDeadlineMs;
  }

  get hasContenders(): boolean {
    return this.#queues.size > 0;
  }

  /** The open sessions by ID, for the simulator's invariants. */
  get sessions(): ReadonlyMap<string, Readonly<Session>> {
    return this.#sessions;
  }

  openSession(ttlMs: number, nowMs: number): StoreSession {
    const id = `s${(++this.#sessionsOpened).toString(36)}`;
    const deadlineMs = nowMs + ttlMs;
    this.#sessions.set(id, { ttlMs, deadlineMs, contenders: new Map(), refused: new Set() });
    this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, deadlineMs);
    return { id, ttlMs };
  }

  keepAlive(sessionId: string, nowMs: number): Renewal {
    this.expire(nowMs);
    const session = this.#sessions.get(sessionId);
    if (!session) return "expired";
    session.deadlineMs = nowMs + session.ttlMs;
    return { ttlMs: session.ttlMs, contenders: [...session.contenders.values()] };
  }

  closeSession(sessionId: string): void {
    const session = this.#sessions.get(sessionId);
    if (!session) return;
    this.#sessions.delete(sessionId);
    if (this.#sessions.size === 0) this.#nextDeadlineMs = Infinity;
    for (const contender of session.contenders.values()) this.#remove(contender);
  }

  join(request: JoinRequest, nowMs: number): ContenderStatus | "refused" {
    this.expire(nowMs);
    const session = this.#sessions.get(request.sessionId);
    const place = placeKey(request);
    if (!session || session.refused.has(place)) return "refused";
    let contender = session.contenders.get(place);
    if (!contender) {
      const { queue, sessionId, id, role, metadata } = request;
      const token = ++this.#lastToken;
      contender = { queue, sessionId, id, role, metadata, token, ref: String(token) };
      session.contenders.set(place, contender);
      this.#queues.getOrInsert(queue, []).push(contender);
      this.#changes.push({ kind: "joined", queue });
    }
    const { token, ref } = contender;
    return { token, ref, ahead: this.#ahead(contender, request.blockers) };
  }

  joinIfFree(
    { places, metadata, totalPermits }: AdmissionRequest,
    nowMs: number,
  ): readonly Admission[] | "busy" | "refused" {
    this.expire(nowMs);
    const { sessionId, role } = places[0]!;
    const session = this.#sessions.get(sessionId);
    if (!session || places.some((place) => session.refused.has(placeKey(place)))) return "refused";
    const demand = { role, metadata, totalPermits };
    const queues = places.map((place) => {
      const others = this.#queues.get(place.queue) ?? [];
      const own = session.contenders.get(placeKey(place));
      return own ? others.slice(0, indexOf(others, own.token)) : others;
    });
    if (!queues.every((ahead) => fitsBehind(ahead, demand))) return "busy";
    return places.map((place, at) => {
      const alongside = alongsideOf(queues[at]!, demand);
      const request = { ...place, metadata, blockers: NO_BLOCKERS };
      const { token, ref } = this.join(request, nowMs) as ContenderStatus;
      return { token, ref, alongside };
    });
  }

  standing(
    place: ContenderKey,
    blockers: Blockers,
    nowMs: number,
  ): { readonly ahead: readonly string[] } | "gone" {
    this.expire(nowMs);
    const contender = this.#sessions.get(place.sessionId)?.contenders.get(placeKey(place));
    return contender ? { ahead: this.#ahead(contender, blockers) } : "gone";
  }

  leave(place: ContenderKey, token: bigint | undefined): void {
    const session = this.#sessions.get(place.sessionId);
    if (!session) return;
    const key = placeKey(place);
    if (token === undefined) session.refused.add(key);
    const contender = session.contenders.get(key);
    if (!contender || (token !== undefined && contender.token !== token)) return;
    session.contenders.delete(key);
    this.#remove(contender);
  }

  contenders(queue: string, limit: number, nowMs: number): readonly Contender[] {
    this.expire(nowMs);
    return (this.#queues.get(queue) ?? []).slice(0, limit);
  }

  readRecord(queue: string): string | undefined {
    return this.#records.get(queue);
  }

  writeRecord(
    place: ContenderKey,
    token: bigint,
    record: string,
    nowMs: number,
  ): "written" | "gone" {
    this.expire(nowMs);
    const contender = this.#sessions.get(place.sessionId)?.contenders.get(placeKey(place));
    if (contender?.token !== token) return "gone";
    this.#records.set(place.queue, record);
    return "written";
  }

  has(queue: string, ref: string): boolean {
    return this.#queues.get(queue)?.some((contender) => contender.ref === ref) ?? false;
  }

  isEmpty(queue: string): boolean {
    return !this.#queues.has(queue);
  }

  /** The names of all queues that are not empty. */
  queues(): readonly string[] {
    return [...this.#queues.keys()];
  }

  /** Closes the sessions whose deadline has passed. */
  expire(nowMs: number): void {
    if (nowMs < this.#nextDeadlineMs) return;
    let next = Infinity;
    for (const [id, { deadlineMs }] of this.#sessions) {
      if (deadlineMs <= nowMs) this.closeSession(id);
      else next = Math.min(next, deadlineMs);
    }
    this.#nextDeadlineMs = next;
  }

  /** Gives every session its full TTL again, because a new leader does not know the time left. */
  failOver(nowMs: number): void {
    this.#nextDeadlineMs = Infinity;
    for (const session of this.#sessions.values()) {
      session.deadlineMs = nowMs + session.ttlMs;
      this.#nextDeadlineMs = Math.min(this.#nextDeadlineMs, session.deadlineMs);
    }
  }

  /** Returns the changes since the last call, in order. */
  takeChanges(): readonly QueueChange[] {
    if (this.#changes.length === 0) return NO_CHANGES;
    const changes = this.#changes;
    this.#changes = [];
    return changes;
  }

  #ahead({ queue, token }: Contender, { roles, limit }: Blockers): readonly string[] {
    const others = this.#queues.get(queue)!;
    const ahead: string[] = [];
    for (let at = indexOf(others, token) - 1; at >= 0 && ahead.length < limit; at--) {
      const { ref, role } = others[at]!;
      if (roles === "any" || role === "exclusive") ahead.push(ref);
    }
    return ahead;
  }

  #remove({ queue, ref, token }: Contender): void {
    const others = this.#queues.get(queue)!;
    others.splice(indexOf(others, token), 1);
    if (others.length === 0) this.#queues.delete(queue);
    this.#changes.push({ kind: "gone", queue, ref });
  }
}

const NO_CHANGES: readonly QueueChange[] = [];

function placeKey({ queue, id }: ContenderKey): string {
  return `${queue}\0${id}`;
}

/** Returns the index of the contender with this token, which must be in the list. */
function indexOf(contenders: readonly Contender[], token: bigint): number {
  let low = 0;
  let high = contenders.length - 1;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (contenders[middle]!.token < token) low = middle + 1;
    else high = middle;
  }
  return low;
}
