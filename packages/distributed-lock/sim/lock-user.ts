import { type Clock, pick, type Random } from "@quorate/runtime";
import {
  Aborted,
  type AcquireOptions,
  AcquireTimeout,
  type HeldLock,
  type HeldMutexes,
  type Lock,
  LockError,
  LockLost,
  type Locks,
  type LockSession,
  type Mutexes,
  type PermitOptions,
} from "../src/index.ts";
import { Handles } from "../src/recipes/queue-mutexes.ts";
import type { LockCoverage } from "./lock-coverage.ts";
import { EXCLUSIVE_NAMES, LOCK_DELAY_MS, PERMITS, TTLS_MS } from "./lock-terms.ts";
import type { Try } from "./try-oracle.ts";

/** The names may include "d", which needs the lock-delay. */
const SEVERAL_OPTIONS = { lockDelayMs: LOCK_DELAY_MS };

/** Callbacks that report a user's actions to the oracle. */
export interface UserWorld {
  /** From now on the user waits for one lock at a time, and never cancels a wait. */
  readonly patient: () => void;
  /** Returns the function to call when the try has ended. */
  readonly trying: (call: Try) => (isBusy: boolean) => void;
  readonly granted: (held: HeldLock) => void;
  readonly ended: (held: HeldLock) => void;
  /** Sends a write, which eventually reaches the resource even if the writer crashes. */
  readonly write: (held: HeldLock) => void;
  readonly cover: (what: LockCoverage) => void;
}

/** A process that runs several concurrent workers, each of which uses random locks. */
export class LockUser {
  readonly #locks: Locks;
  readonly #clock: Clock;
  readonly #random: Random;
  readonly #world: UserWorld;
  readonly #working: Promise<unknown>;
  #isStopping = false;
  #finishing: Promise<void> | undefined;
  isFinished = false;

  constructor(locks: Locks, clock: Clock, random: Random, world: UserWorld) {
    this.#locks = locks;
    this.#clock = clock;
    this.#random = random;
    this.#world = world;
    this.#working = Promise.all(Array.from({ length: 3 }, () => this.#work()));
  }

  /** Rejects if a worker throws an unexpected error. */
  get working(): Promise<unknown> {
    return this.#working;
  }

  /** Stops the workers, then acquires each lock once more. */
  finish(): Promise<void> {
    this.#finishing ??= this.#finish();
    return this.#finishing;
  }

  async #finish(): Promise<void> {
    this.#isStopping = true;
    await this.#working;
    await this.#tryConcurrently();
    // These waits have no limit, so a deadlock between users would keep the run from settling.
    const several = await this.#several().acquire({ ...SEVERAL_OPTIONS, waitMs: Infinity });
    await this.#hold(several);
    this.#world.patient();
    for (const lock of this.#all()) {
      // Some users hold one permit for long, and the other permits must stay available.
      const isLong = lock.name === "s" && this.#random.next() < 0.3;
      const options = optionsFor(lock, isLong ? 1 : pick(this.#random, [1, 2]));
      const held = await lock.acquire({ ...options, waitMs: Infinity });
      this.#world.granted(held);
      this.#world.write(held);
      await this.#sleep(isLong ? 15_000 : 20);
      await this.#release(held);
    }
    this.isFinished = true;
  }

  #all(): readonly Lock[] {
    const { read, write } = this.#locks.readWriteLock("rw");
    const locks = [this.#locks.mutex("m"), this.#locks.mutex("d")];
    return [...locks, read, write, this.#locks.semaphore("s", PERMITS)];
  }

  async #work(): Promise<void> {
    let session: LockSession | undefined;
    while (!this.#isStopping) {
      const roll = this.#random.next();
      if (roll < 0.1) session = await this.#changeSession(session);
      else if (roll < 0.13) await this.#force();
      else if (roll < 0.28) await this.#useSeveral();
      else if (roll < 0.36) await this.#tryConcurrently();
      else await this.#use(session?.state === "ended" ? undefined : session);
      await this.#sleep(pick(this.#random, [1, 30, 300]) * this.#random.next());
    }
    await session?.close();
  }

  /** Closes the worker's dedicated session, or opens one if it has none. */
  async #changeSession(session: LockSession | undefined): Promise<LockSession | undefined> {
    await session?.close();
    if (session) return undefined;
    const times = { ttlMs: pick(this.#random, TTLS_MS), lockDelayMs: LOCK_DELAY_MS };
    const opened = await this.#locks.openSession(times).catch(failed);
    opened?.onEvent(({ kind }) => {
      if (kind === "jeopardy") this.#world.cover("sessions in jeopardy");
    });
    return opened;
  }

  async #force(): Promise<void> {
    await pick(this.#random, this.#all()).forceRelease().catch(failed);
  }

  async #use(session: LockSession | undefined): Promise<void> {
    // The semaphore is picked more often, so that its queue grows beyond the permits.
    const semaphore = this.#locks.semaphore("s", PERMITS);
    const lock = pick(this.#random, [...this.#all(), semaphore, semaphore]);
    const permits = lock.name === "s" ? pick(this.#random, [1, 1, 2, PERMITS]) : 1;
    const held = await this.#get(lock, permits, session);
    if (!held) return;
    if (permits > 1) this.#world.cover("several permits granted");
    this.#world.granted(held);
    this.#cover(lock, held);
    const isCareful = this.#random.next() < 0.7;
    const untilMs =
      this.#clock.now() + 2 * pick(this.#random, [5, 50, 500, 2_000]) * this.#random.next();
    do {
      if (isCareful && held.signal.aborted) break;
      this.#world.write(held);
      if (this.#random.next() < 0.1) await held.check().catch(failed);
      await this.#sleep(pick(this.#random, [5, 100, 400]) * this.#random.next());
    } while (this.#clock.now() < untilMs);
    await this.#release(held);
  }

  /** Several callers try the same locks repeatedly, and release them at once. */
  async #tryConcurrently(): Promise<void> {
    const kinds = pick(this.#random, [["m"], ["read", "rw"], ["s"], ["m", "several"]]);
    const caller = async (): Promise<void> => {
      for (let round = 0; round < 3; round++) await this.#try(pick(this.#random, kinds));
    };
    await Promise.all([caller(), caller(), caller()]);
  }

  async #try(kind: string): Promise<void> {
    const permits = kind === "s" ? pick(this.#random, [1, 2, PERMITS]) : 1;
    const metadata = `try ${this.#random.next()} takes ${permits}`;
    const names = { several: ["m", "rw"], read: ["rw"] }[kind] ?? [kind];
    const start = (): Promise<HeldLock | HeldMutexes | null> => {
      if (kind === "s")
        return this.#locks.semaphore("s", PERMITS).tryAcquire({ metadata, permits });
      if (kind === "read") return this.#locks.readWriteLock("rw").read.tryAcquire({ metadata });
      return this.#locks.mutexes(names).tryAcquire({ metadata });
    };
    const ended = this.#world.trying({
      names,
      role: kind === "read" ? "shared" : "exclusive",
      metadata,
    });
    const held = await start().catch(failed);
    ended(held === null);
    if (held === null) this.#world.cover("concurrent tries failed");
    if (!held) return;
    this.#world.cover("concurrent tries granted");
    for (const each of "names" in held ? Handles.of(held) : [held]) {
      this.#world.granted(each);
      this.#world.ended(each);
    }
    await held.release().catch(failed);
  }

  /** Two or three exclusive locks in a random order, possibly with a repeated name. */
  #several(): Mutexes {
    const names = [...EXCLUSIVE_NAMES];
    const [first] = names.splice(Math.floor(this.#random.next() * names.length), 1);
    return this.#locks.mutexes([first!, pick(this.#random, names), pick(this.#random, names)]);
  }

  async #useSeveral(): Promise<void> {
    const waitMs = pick(this.#random, [0, 300, 3_000, 10_000]);
    const options = { ...SEVERAL_OPTIONS, ttlMs: pick(this.#random, TTLS_MS), waitMs };
    const several = await this.#several().acquire(options).catch(failed);
    if (several) await this.#hold(several);
    else this.#world.cover("several names not granted");
  }

  async #hold(several: HeldMutexes): Promise<void> {
    const handles = Handles.of(several);
    this.#world.cover("several names granted");
    for (const held of handles) {
      this.#world.granted(held);
      this.#world.write(held);
    }
    await this.#sleep(pick(this.#random, [5, 100, 1_000]) * this.#random.next());
    if (several.signal.aborted !== handles.some(({ signal }) => signal.aborted)) {
      throw new Error(`the signal of ${several.names.join(", ")} differs from those of its names`);
    }
    for (const held of handles) this.#world.ended(held);
    await several.release().catch(failed);
  }

  async #get(
    lock: Lock,
    permits: number,
    session: LockSession | undefined,
  ): Promise<HeldLock | undefined> {
    const controller = new AbortController();
    const timer =
      this.#random.next() < 0.2
        ? this.#clock.setTimer(1_000 * this.#random.next(), () =>
            controller.abort(new Error("cancelled")),
          )
        : undefined;
    const ttlMs = pick(this.#random, TTLS_MS);
    const times = { ttlMs, ...(lock.name === "d" && { lockDelayMs: LOCK_DELAY_MS }) };
    const options = {
      signal: controller.signal,
      ...optionsFor(lock, permits),
      ...(session && this.#random.next() < 0.5 ? { session } : times),
    };
    const waitMs = pick(this.#random, [0, 300, 3_000, 10_000]);
    const startedAtMs = this.#clock.now();
    try {
      const held = await (waitMs === 0
        ? lock.tryAcquire(options)
        : lock.acquire({ ...options, waitMs }));
      if (!held) this.#world.cover("busy");
      else if (this.#clock.now() - startedAtMs > 200) this.#world.cover("grants after a wait");
      return held ?? undefined;
    } catch (error) {
      if (error instanceof Aborted) this.#world.cover("waits aborted");
      if (error instanceof AcquireTimeout) this.#world.cover("waits timed out");
      return failed(error);
    } finally {
      timer?.cancel();
    }
  }

  async #release(held: HeldLock): Promise<void> {
    if (held.signal.aborted) {
      const { cause } = held.signal.reason as LockLost;
      if (cause !== "expired") this.#world.cover(`locks lost: ${cause}`);
    }
    this.#world.ended(held);
    const outcome = await held.release().then(
      () => "confirmed" as const,
      (error: unknown) => {
        failed(error);
        return "unconfirmed" as const;
      },
    );
    this.#world.cover(`releases ${outcome}`);
  }

  #cover({ name }: Lock, { role }: HeldLock): void {
    this.#world.cover("grants");
    if (role === "shared") this.#world.cover("reads granted");
    if (name === "s") this.#world.cover("permits granted");
    if (name === "d") this.#world.cover("grants with lock-delay");
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#clock.setTimer(ms, resolve));
  }
}

function optionsFor({ name }: Lock, permits: number): AcquireOptions & PermitOptions {
  return name === "s" ? { permits, metadata: `takes ${permits}` } : {};
}

/** Ignores an expected `LockError`, and rethrows anything else. */
function failed(error: unknown): undefined {
  if (!(error instanceof LockError) || error.code === "invalid-option") throw error;
}
