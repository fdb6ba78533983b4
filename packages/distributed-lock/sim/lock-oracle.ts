import type { Clock } from "@quorate/runtime";
import { type Contender, FencedResource, type HeldLock, type ContenderKey } from "../src/index.ts";
import { AcceptedWrites } from "./accepted-writes.ts";
import type { LockCoverage } from "./lock-coverage.ts";
import { EXCLUSIVE_NAMES, LOCK_DELAY_MS, PERMITS, SHORTEST_TTL_MS } from "./lock-terms.ts";
import type { Queues, StoreObserver } from "./store-observer.ts";

/** A lock that a client believes it holds. */
interface Grant {
  readonly held: HeldLock;
  readonly client: string;
  readonly clock: Clock;
  /** Whether the holding process is still alive. It may be paused. */
  readonly isAlive: () => boolean;
}

interface SessionRecord {
  readonly client: string;
  readonly ttlMs: number;
  renewedAtMs: number;
}

/** The bounds on the rate of any machine's clock, relative to the simulator's. */
interface ClockRates {
  readonly slowest: number;
  readonly fastest: number;
}

/** Maximum time for a healthy client to acquire a lock after it has become available to it. */
const GRANT_WITHIN_MS = 10_000;

/** Observes the store and all clients, and checks the invariants of the locks. */
export class LockOracle {
  readonly observe: StoreObserver;
  readonly #queues: Queues;
  readonly #world: Clock;
  readonly #fail: (error: unknown) => void;
  readonly #cover: (what: LockCoverage) => void;
  readonly #rates: ClockRates;
  readonly #sessions = new Map<string, SessionRecord>();
  readonly #forced = new Set<string>();
  readonly #left = new Set<string>();
  readonly #known = new Map<string, Contender>();
  readonly #grants = new Map<string, Grant>();
  readonly #newest = new Map<string, bigint>();
  readonly #resources = new Map<string, FencedResource>();
  readonly #accepted = new AcceptedWrites();
  readonly #joinedAtMs = new Map<string, number>();
  readonly #patientSinceMs = new Map<string, number>();
  readonly #admittedSince = new Map<string, number>();
  #calm: ReadonlySet<string> | undefined;

  constructor(
    world: Clock,
    rates: ClockRates,
    queues: Queues,
    cover: (what: LockCoverage) => void,
    fail: (error: unknown) => void,
  ) {
    this.#world = world;
    this.#fail = fail;
    this.#rates = rates;
    this.#cover = cover;
    this.#queues = queues;
    this.observe = {
      called: (from, call, result, atMs) =>
        this.#guarded(() => this.#called(from, call, result, atMs)),
      changed: () => this.#guarded(() => this.#changed()),
      notified: (queue, ref, clients) =>
        this.#guarded(() => this.#checkNoHerd(queue, ref, clients)),
    };
  }

  /** These clients suffer no more faults, so they must make progress. */
  calm(clients: ReadonlySet<string>): void {
    this.#calm = clients;
  }

  /** From now on this client waits for one lock at a time, and never cancels a wait. */
  patient(client: string): void {
    this.#patientSinceMs.set(client, this.#world.now());
  }

  granted(held: HeldLock, client: string, clock: Clock, isAlive: () => boolean): void {
    const { name, token, ref } = held;
    if (this.#grants.has(key(held))) throw new Error(`${name} ${ref} was granted twice`);
    this.#grants.set(key(held), { held, client, clock, isAlive });
    if (!held.isValid) throw new Error(`${name} ${ref} was lost before it was granted`);
    const newest = this.#newest.get(name) ?? 0n;
    const isMutex = name === "m" || name === "d";
    if (isMutex && token <= newest && !this.#forced.has(key(held))) {
      throw new Error(`${name} was granted under token ${token} after ${newest}`);
    }
    this.#newest.set(name, token > newest ? token : newest);
    this.check();
  }

  /** The holder has finished with the lock, or has learned that it was lost. */
  ended(held: HeldLock): void {
    // While clock drift is within its bound, a session ends locally before the store ends it.
    if ((held.signal.reason as Error | undefined)?.cause === "expired") {
      throw new Error(`${held.name} was lost in the store first`);
    }
    this.#grants.delete(key(held));
  }

  /** A holder's write reaches the resource, possibly after a long delay. */
  write(held: HeldLock): void {
    const { name } = held;
    const resource = this.#resources.get(name) ?? new FencedResource();
    this.#resources.set(name, resource);
    const isAccepted = resource.accepts(held);
    this.#cover(isAccepted ? "writes accepted" : "writes refused");
    if (isAccepted) this.#accepted.add(held);
  }

  /** Whether the contender's own client has removed it with `leave`. */
  wasWithdrawn(contender: Contender): boolean {
    return this.#left.has(key(contender)) && !this.#forced.has(key(contender));
  }

  /** Returns the queue and `ref` of each contender of these clients. */
  contendersOf(clients: ReadonlySet<string>): readonly string[] {
    return this.#queues
      .names()
      .flatMap((queue) => this.#queues.contenders(queue))
      .filter(({ sessionId }) => clients.has(this.#session(sessionId).client))
      .map(({ queue, ref }) => `${queue} ${ref}`);
  }

  check(): void {
    for (const queue of ["m", "d", "rw", "s"]) {
      const contenders = this.#queues.contenders(queue);
      const valid = [...this.#grants.values()].filter(
        (grant) => grant.held.name === queue && grant.isAlive() && this.#isValid(grant),
      );
      for (const grant of valid) this.#checkDeadline(grant, checkAdmitted(grant, contenders));
      checkTogether(queue, valid);
      if (this.#calm) this.#checkProgress(contenders);
    }
  }

  /** A holder's deadline must come before the store's, even at the worst clock rates. */
  #checkDeadline({ held, client, clock }: Grant, { sessionId }: Contender): void {
    const { slowest, fastest } = this.#rates;
    const { renewedAtMs, ttlMs } = this.#session(sessionId);
    const holderDeadlineMs = this.#world.now() + (held.validUntil - clock.now()) / slowest;
    const excessMs = holderDeadlineMs - (renewedAtMs + ttlMs / fastest);
    if (excessMs > 1) {
      throw new Error(`${client} may hold ${key(held)} for ${excessMs} ms after it expires`);
    }
  }

  /** Reports a violation to the simulator instead of throwing it into the server. */
  #guarded(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#fail(error);
    }
  }

  /** Reads the clock directly, because `held.isValid` would run code in a paused process. */
  #isValid({ held, clock }: Grant): boolean {
    return clock.now() < held.validUntil && !this.#forced.has(key(held));
  }

  #called(
    client: string,
    { method, values }: Parameters<StoreObserver["called"]>[1],
    result: unknown,
    atMs: number,
  ): void {
    if (method === "openSession") {
      const { id } = result as { readonly id: string };
      this.#sessions.set(id, { client, ttlMs: values[0] as number, renewedAtMs: atMs });
    } else if (method === "keepAlive") {
      if (result === "expired") this.#cover("sessions ended by the store");
      else this.#renewed(values[0] as string, atMs);
    } else if (method === "closeSession") this.#left.add(values[0] as string);
    else if (method === "leave") this.#leaving(values);
    else if (method === "join" && result === "refused") {
      if (this.#left.has(placeOf(values[0] as ContenderKey))) this.#cover("late joins refused");
    }
  }

  #session(id: string): SessionRecord {
    const record = this.#sessions.get(id);
    if (record) return record;
    throw new Error(`a contender belongs to session ${id}, which was never opened`);
  }

  #renewed(session: string, atMs: number): void {
    const record = this.#session(session);
    record.renewedAtMs = Math.max(record.renewedAtMs, atMs);
  }

  #leaving([place, token]: readonly unknown[]): void {
    const { queue, id } = place as ContenderKey;
    // Only `forceRelease` passes a listed contender, which has a `ref`, as the place.
    const isForced = "ref" in (place as Partial<Contender>);
    for (const contender of this.#known.values()) {
      if (contender.queue !== queue || contender.id !== id) continue;
      if (token !== null && contender.token !== token) continue;
      this.#left.add(key(contender));
      if (isForced) this.#forced.add(key(contender));
    }
    if (token === null) {
      this.#cover("joins of places that were left");
      this.#left.add(placeOf(place as ContenderKey));
    }
  }

  #changed(): void {
    const present = new Map<string, Contender>();
    for (const queue of this.#queues.names()) {
      for (const each of this.#queues.contenders(queue)) present.set(key(each), each);
    }
    for (const [name, contender] of present) {
      if (this.#known.has(name)) continue;
      this.#known.set(name, contender);
      this.#joinedAtMs.set(name, this.#world.now());
    }
    this.#checkGone(present);
  }

  /** A contender that no client removed must have outlasted its TTL and lock-delay. */
  #checkGone(present: ReadonlyMap<string, Contender>): void {
    for (const [name, contender] of this.#known) {
      if (present.has(name)) continue;
      this.#known.delete(name);
      this.check();
      const { queue, sessionId } = contender;
      const removals = [name, sessionId, placeOf(contender)];
      if (removals.some((removal) => this.#left.has(removal))) continue;
      const { renewedAtMs } = this.#session(sessionId);
      const requiredMs = SHORTEST_TTL_MS + (queue === "d" ? LOCK_DELAY_MS : 0);
      const elapsedMs = this.#world.now() - renewedAtMs;
      if (elapsedMs < requiredMs / this.#rates.fastest - 1) {
        throw new Error(`${name} expired only ${elapsedMs} ms after its last renewal`);
      }
    }
  }

  /**
   * A contender that leaves a mutex wakes at most one waiter. Only clients that no longer cancel
   * waits are counted, because the store does not learn of a cancelled watch.
   */
  #checkNoHerd(queue: string, ref: string, clients: readonly string[]): void {
    const gone = this.#known.get(`${queue} ${ref}`);
    if (!gone || (queue !== "m" && queue !== "d")) return;
    const joinedAtMs = this.#joinedAtMs.get(key(gone))!;
    const own = this.#session(gone.sessionId).client;
    const woken = clients.filter(
      (client) => client !== own && (this.#patientSinceMs.get(client) ?? Infinity) < joinedAtMs,
    );
    if (woken.length === 1) this.#cover("wake-ups");
    if (woken.length > 1) {
      throw new Error(`thundering herd: ${woken.join(", ")} were woken when ${ref} left ${queue}`);
    }
  }

  /** A healthy client acquires a lock soon after it becomes available to it. */
  #checkProgress(contenders: readonly Contender[]): void {
    for (const [at, contender] of contenders.entries()) {
      const name = key(contender);
      const isAdmitted = mayHold(contender, contenders.slice(0, at));
      const { client } = this.#session(contender.sessionId);
      const isDue = isAdmitted && !this.#grants.has(name) && this.#calm!.has(client);
      if (!isDue || this.#waitsForLaterName(client, contender.queue)) {
        this.#admittedSince.delete(name);
        continue;
      }
      const sinceMs = this.#admittedSince.get(name) ?? this.#world.now();
      this.#admittedSince.set(name, sinceMs);
      const waitedMs = this.#world.now() - sinceMs;
      if (waitedMs > GRANT_WITHIN_MS) {
        throw new Error(`no progress: ${name} of ${client} has been available for ${waitedMs} ms`);
      }
    }
  }

  /** A caller of `mutexes` holds a name while it waits for one that sorts after it, never before. */
  #waitsForLaterName(client: string, name: string): boolean {
    return EXCLUSIVE_NAMES.some(
      (later) =>
        later > name &&
        this.#queues
          .contenders(later)
          .some(({ sessionId }, at) => at > 0 && this.#session(sessionId).client === client),
    );
  }
}

/** A holder must be in the queue, and the contenders ahead must not block it. Returns its entry. */
function checkAdmitted({ held, client }: Grant, contenders: readonly Contender[]): Contender {
  const at = contenders.findIndex(({ ref }) => ref === held.ref);
  if (at < 0) throw new Error(`${client} holds ${key(held)}, which is not in the queue`);
  if (!mayHold(contenders[at]!, contenders.slice(0, at))) {
    throw new Error(`${client} holds ${key(held)} before its turn: ${at} are ahead`);
  }
  return contenders[at]!;
}

/** The admission rules, implemented independently of the locks. */
export function mayHold(contender: Contender, ahead: readonly Contender[]): boolean {
  if (contender.queue === "s") {
    return [...ahead, contender].reduce((sum, each) => sum + permitsOf(each), 0) <= PERMITS;
  }
  if (contender.role === "exclusive") return ahead.length === 0;
  return ahead.every(({ role }) => role === "shared");
}

/** Users end their metadata with the number of permits, so the stored prefix is not trusted. */
function permitsOf({ metadata }: Contender): number {
  return Number(metadata.at(-1));
}

function checkTogether(queue: string, valid: readonly Grant[]): void {
  const names = valid.map(({ held, client }) => `${client} ${held.role} ${held.ref}`);
  const writers = valid.filter(({ held }) => held.role === "exclusive").length;
  const isFine =
    queue === "s"
      ? valid.length <= PERMITS
      : writers === 0 || (writers === 1 && valid.length === 1);
  if (!isFine) throw new Error(`${queue} is held by ${names.join(" and ")}`);
}

function key({ name, queue, ref }: { name?: string; queue?: string; ref: string }): string {
  return `${name ?? queue} ${ref}`;
}

function placeOf({ queue, sessionId, id }: ContenderKey): string {
  return `${queue}/${sessionId}/${id}`;
}
