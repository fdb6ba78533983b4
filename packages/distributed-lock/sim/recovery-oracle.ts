import type { Clock } from "@quorate/runtime";
import { Handle } from "../src/acquire/hold.ts";
import type { Contender, ContenderKey, HeldLock } from "../src/index.ts";
import { mayHold } from "./lock-oracle.ts";
import { LOCK_DELAY_MS, TTLS_MS } from "./lock-terms.ts";
import type { Queues, StoreObserver } from "./store-observer.ts";

/** Allowed in addition to one TTL, for a read-only period and for requests that time out. */
const SLACK_MS = 1_000;
/** A user's last acquisitions have the default TTL. */
const USED_TTLS_MS = [...TTLS_MS, 10_000];

interface Session {
  readonly client: string;
  readonly ttlMs: number;
  renewedAtMs: number;
}

interface Grant {
  readonly clock: Clock;
  /** Set while the store is missing the holder's entry: a renewal from now on must not count. */
  maxValidUntil?: number | undefined;
}

/** A contender whose join or leave a failover has undone, and that its client has not left since. */
interface Undone {
  readonly contender: Contender;
  readonly write: "join" | "leave";
  sinceMs: number;
}

/** Checks that clients recover from a store that loses writes, on which locks are not exclusive. */
export class RecoveryOracle implements StoreObserver {
  readonly #world: Clock;
  readonly #queues: Queues;
  readonly #maxClockDrift: number;
  readonly #sessions = new Map<string, Session>();
  readonly #grants = new Map<HeldLock, Grant>();
  /** IDs of the contenders that were admissible at some time. */
  readonly #admissible = new Set<string>();
  /** IDs of the contenders whose own client has left. */
  readonly #left = new Set<string>();
  readonly #granted = new Set<string>();
  readonly #undone = new Map<string, Undone>();
  #calm: ReadonlySet<string> = new Set();

  constructor(world: Clock, queues: Queues, maxClockDrift: number) {
    this.#world = world;
    this.#queues = queues;
    this.#maxClockDrift = maxClockDrift;
  }

  /** All contenders in the store, by ID. */
  contenders(): ReadonlyMap<string, Contender> {
    const all = this.#queues.names().flatMap((queue) => this.#queues.contenders(queue));
    return new Map(all.map((contender) => [contender.id, contender]));
  }

  called(...[client, { method, values }, result, atMs]: Parameters<StoreObserver["called"]>): void {
    if (method === "openSession") {
      const ttlMs = values[0] as number;
      const withoutDelayMs = USED_TTLS_MS.includes(ttlMs) ? ttlMs : ttlMs - LOCK_DELAY_MS;
      this.#sessions.set((result as { id: string }).id, {
        client,
        ttlMs: withoutDelayMs,
        renewedAtMs: atMs,
      });
    } else if (method === "keepAlive" && result !== "expired") {
      this.#sessions.get(values[0] as string)!.renewedAtMs = atMs;
    } else if (method === "leave" && !("ref" in (values[0] as object))) {
      const { id } = values[0] as ContenderKey;
      this.#left.add(id);
      this.#undone.delete(id);
    }
  }

  changed(): void {
    for (const queue of this.#queues.names()) {
      const contenders = this.#queues.contenders(queue);
      for (const [at, contender] of contenders.entries()) {
        if (mayHold(contender, contenders.slice(0, at))) this.#admissible.add(contender.id);
      }
    }
  }

  notified(): void {
    // Wake-ups are not checked.
  }

  /** Called after a failover, with the contenders before it. Returns the writes that it undid. */
  rolledBack(before: ReadonlyMap<string, Contender>): readonly Undone["write"][] {
    const after = this.contenders();
    const sinceMs = this.#world.now();
    const joins = [...before.values()].filter(({ id }) => !after.has(id) && !this.#left.has(id));
    const leaves = [...after.values()].filter(({ id }) => this.#left.has(id));
    const undone: Undone[] = [
      ...joins.map((contender) => ({ contender, write: "join" as const, sinceMs })),
      ...leaves.map((contender) => ({ contender, write: "leave" as const, sinceMs })),
    ];
    for (const each of this.#undone.values()) each.sinceMs = sinceMs;
    for (const each of undone) this.#undone.set(each.contender.id, each);
    this.changed();
    return undone.map(({ write }) => write);
  }

  /** These clients suffer no more faults of their own, so they must recover in time. */
  calm(clients: ReadonlySet<string>): void {
    this.#calm = clients;
    this.#undone.clear();
  }

  granted(held: HeldLock, clock: Clock): void {
    const { id } = Handle.placeOf(held);
    const entry = `${held.name} ${id} with token ${held.token}`;
    if (this.#granted.has(entry)) throw new Error(`${entry} was granted again after its release`);
    if (!this.#admissible.has(id)) throw new Error(`${entry} was granted before its turn`);
    this.#granted.add(entry);
    this.#grants.set(held, { clock });
  }

  ended(held: HeldLock): void {
    this.#grants.delete(held);
  }

  /** A session that is no longer renewed needs no repair, because it expires. */
  check(): void {
    const present = this.contenders();
    for (const [held, grant] of this.#grants) this.#checkHolder(held, grant, present);
    for (const [id, { contender, write, sinceMs }] of this.#undone) {
      const { client, ttlMs, renewedAtMs } = this.#sessions.get(contender.sessionId)!;
      const elapsedMs = renewedAtMs - sinceMs;
      if (present.has(id) === (write === "join")) this.#undone.delete(id);
      else if (this.#calm.has(client) && elapsedMs > ttlMs + SLACK_MS) {
        throw new Error(`${client} has not noticed the lost ${write} of ${id} in ${elapsedMs} ms`);
      }
    }
  }

  #checkHolder(held: HeldLock, grant: Grant, present: ReadonlyMap<string, Contender>): void {
    const { id, sessionId } = Handle.placeOf(held);
    if (present.has(id)) return void (grant.maxValidUntil = undefined);
    const { client, ttlMs } = this.#sessions.get(sessionId)!;
    grant.maxValidUntil ??= grant.clock.now() + ttlMs * (1 - this.#maxClockDrift) + 1;
    if (held.validUntil > grant.maxValidUntil) {
      throw new Error(`${client} renewed ${held.name} ${id}, which the store does not have`);
    }
  }
}
