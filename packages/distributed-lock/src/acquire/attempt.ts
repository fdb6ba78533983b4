import { Canceller } from "../cancellation.ts";
import type { Admitted } from "../core/acquisition-core.ts";
import { blockersOf, NO_BLOCKERS } from "../core/admission.ts";
import { noticeQueueOf } from "../core/tries.ts";
import { requestStore, type StoreBug } from "../request.ts";
import type { DrivenSession, SessionMember } from "../session/driven-session.ts";
import type {
  Admission,
  Blockers,
  ContenderKey,
  ContenderStatus,
  Departure,
  StoreCall,
} from "../store/coordination-store.ts";
import type { LockRequest } from "./acquisition.ts";
import { Hold } from "./hold.ts";
import { TryReader } from "./try-reader.ts";
import type { Wait } from "./wait.ts";

/** Thrown when an attempt has lost its session or a contender, so that it must start again. */
export const PLACE_LOST: Error = new Error("the attempt has lost its place");

/** Places that may be in the store. A token is `undefined` until the join is acknowledged. */
type Occupied = Map<ContenderKey, bigint | undefined>;

/**
 * One attempt, in one session, to get locks that are free. It retries no request, and must end with
 * `hold`, `keepFirst` or `withdraw`.
 *
 * If the store cannot decide a try atomically, the attempt joins each queue and may leave again. So
 * that other tries do not take it for a holder or waiter, it first adds a notice: an entry in a
 * second queue that names its contender. DESIGN.md explains the protocol under "Tries".
 */
export class Attempt implements SessionMember {
  readonly #session: DrivenSession;
  readonly #wanted: readonly LockRequest[];
  readonly #wait: Wait;
  readonly #interrupted = new Canceller();
  readonly #cancel = (): void => this.#interrupted.abort(this.#wait.reason as Error);
  readonly #places: readonly ContenderKey[];
  readonly #contenders: Occupied = new Map();
  readonly #notices: Occupied = new Map();

  constructor(session: DrivenSession, wanted: readonly LockRequest[], wait: Wait) {
    this.#session = session;
    this.#wanted = wanted;
    this.#wait = wait;
    this.#places = wanted.map(({ queue, role }) => session.takePlace(queue, role));
    wait.addEventListener("abort", this.#cancel);
    session.addMember(this);
    if (wait.aborted) this.#cancel();
    else if (session.state === "ended") this.sessionEnded();
  }

  sessionEnded(): void {
    this.#interrupted.abort(PLACE_LOST);
  }

  sessionRenewed(missing: ReadonlySet<string>): void {
    if (this.#places.some(({ id }) => missing.has(id))) this.#interrupted.abort(PLACE_LOST);
  }

  /** For a caller that does not wait. It must not queue behind waiters, so no limit applies. */
  async tryAll(): Promise<readonly Admission[] | "busy"> {
    if (!this.#session.env.store.joinIfFree) return this.#tryInSteps();
    const result = await this.#joinTogether("joinIfFree");
    return result === "undecided" ? this.#tryInSteps() : result;
  }

  /** For a caller that waits. After `busy`, call `keepFirst` instead of `withdraw`. */
  async joinAll(): Promise<readonly Admission[] | "busy"> {
    const { join } = this.#session.env.limits;
    const result = await join.run(this.#interrupted, () => this.#joinTogether("joinAll"));
    return typeof result === "string" ? "busy" : result;
  }

  /** Ends the attempt with its locks, unless it was interrupted since the store admitted it. */
  hold(admissions: readonly Admission[]): readonly Hold[] {
    if (!this.#session.isAlive()) throw PLACE_LOST;
    this.#interrupted.throwIfAborted();
    this.#end([]);
    return admissions.map(({ token, ref, alongside }, at) => {
      const admitted: Admitted = { kind: "admitted", token, ref, alongside, hasUnknownJoin: false };
      return new Hold(this.#session, this.#places[at]!, admitted);
    });
  }

  /** Ends the attempt, and hands over its place in the first queue. */
  keepFirst(): ContenderKey {
    this.#end(this.#places.slice(1));
    return this.#places[0]!;
  }

  /**
   * Ends the attempt. Its contenders leave before its notices, because other tries would take a
   * contender without a notice for a holder or waiter.
   */
  async withdraw(): Promise<StoreBug | undefined> {
    this.#end(this.#places.filter((place) => !this.#contenders.has(place)));
    const bug = await this.#leave(this.#contenders);
    return (await this.#leave(this.#notices)) ?? bug;
  }

  async #joinTogether(
    method: "joinIfFree" | "joinAll",
  ): Promise<readonly Admission[] | "busy" | "undecided"> {
    const { store } = this.#session.env;
    const places = this.#places;
    const { metadata, totalPermits } = this.#wanted[0]!;
    const result = await this.#send((call) => {
      for (const place of places) this.#contenders.set(place, undefined);
      return store[method]!({ places, metadata, totalPermits }, call);
    });
    if (typeof result === "string") this.#contenders.clear();
    else places.forEach((place, at) => this.#joined(this.#contenders, place, result[at]!.token));
    return result;
  }

  async #tryInSteps(): Promise<readonly Admission[] | "busy"> {
    const session = this.#session;
    const readers = this.#wanted.map((each) => new TryReader(session.env, each, this.#interrupted));
    if (await readers[0]!.isTaken()) return "busy";
    const admissions: Admission[] = [];
    for (const [at, place] of this.#places.entries()) {
      this.#wait.name = place.queue;
      const notice = session.takePlace(noticeQueueOf(place.queue), "shared");
      await this.#join(this.#notices, notice, place.id, NO_BLOCKERS);
      const { metadata, role } = this.#wanted[at]!;
      const joined = await this.#join(this.#contenders, place, metadata, blockersOf(role));
      const alongside = joined.ahead.length === 0 ? [] : await readers[at]!.decide(place.id);
      if (alongside === "gone") throw PLACE_LOST;
      if (alongside === "busy") return "busy";
      admissions.push({ token: joined.token, ref: joined.ref, alongside });
    }
    // Other tries wait for the notices, so those must leave before the caller can block the event
    // loop. A removal that is not confirmed continues in the background.
    const leaving = this.#leave(this.#notices);
    await this.#send(() => leaving).catch(() => {});
    return admissions;
  }

  async #join(
    occupied: Occupied,
    place: ContenderKey,
    metadata: string,
    blockers: Blockers,
  ): Promise<ContenderStatus> {
    const { store } = this.#session.env;
    occupied.set(place, undefined);
    const joined = await this.#send((call) => store.join({ ...place, metadata, blockers }, call));
    this.#joined(occupied, place, joined.token);
    return joined;
  }

  #joined(occupied: Occupied, place: ContenderKey, token: bigint): void {
    occupied.set(place, token);
    this.#session.joined(place);
  }

  async #send<T>(send: (call: StoreCall) => Promise<T | "refused">): Promise<T> {
    const result = await requestStore(this.#session.env, this.#interrupted, send);
    this.#wait.responded();
    if (result !== "refused") return result;
    this.#session.refused();
    throw PLACE_LOST;
  }

  #leave(occupied: Occupied): Promise<StoreBug | undefined> {
    const departures = Array.from(occupied, ([place, token]): Departure => ({ place, token }));
    occupied.clear();
    return this.#session.leaveAll(departures);
  }

  #end(unused: readonly ContenderKey[]): void {
    this.#wait.removeEventListener("abort", this.#cancel);
    this.#session.removeMember(this);
    for (const place of unused) this.#session.returnPlace(place);
  }
}
