import { Backoff } from "@quorate/runtime";
import { markMaybeApplied } from "@quorate/runtime/errors/internal";
import { is, messageOf, type OptionRules } from "@quorate/runtime/options/internal";
import type { WaitOptions } from "../acquire/acquire-options.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import { Handle } from "../acquire/hold.ts";
import { pause, sharedSignal } from "../cancellation.ts";
import { CompletedTicks, REMEMBERED_TICKS } from "../core/completed-ticks.ts";
import type { LockEnv } from "../lock-env.ts";
import { LockError, LockLost } from "../lock-error.ts";
import { SIGNAL_RULES, validate, WAIT_RULES } from "../options.ts";
import type { ListOptions, Lock } from "../recipes/lock.ts";
import { requestStore, STORE_BACKOFF } from "../request.ts";
import type { StoreCall } from "../store/coordination-store.ts";

/** Options for `Locks.once`. */
export interface OnceOptions extends WaitOptions {
  /**
   * Records the tick before the body starts, so that no instance starts it again, even if the body
   * throws or its process crashes. Such a tick stays unfinished. On Redis, and on PostgreSQL with an
   * asynchronous `failover`, the call rejects with `refused` unless the store has `allowLostTicks`.
   *
   * @default false
   */
  readonly atMostOnce?: boolean;
}

const ONCE_RULES: OptionRules<OnceOptions> = { ...WAIT_RULES, atMostOnce: is.boolean };

/**
 * The result of `Locks.once`.
 *
 * - `completed`: this call ran the body, and the store has recorded the tick.
 * - `skipped`: the body did not run, because another call had completed the tick. If `unfinished`
 *   is set, a call with `atMostOnce` had started it instead, and may have done any part of its work.
 */
export type OnceResult<R> =
  | { readonly kind: "completed"; readonly value: R }
  | { readonly kind: "skipped"; readonly unfinished?: true };

/** A job. `tick` is the number or string that is recorded, and can serve as an idempotency key. */
export type OnceBody<R> = (held: HeldLock, tick: number | string) => Promise<R> | R;

/** Maximum time for reading or writing the record, including retries. */
const RECORD_TIMEOUT_MS = 60_000;

/**
 * Runs `body` under the mutex unless the queue's record lists `tick`. The record is written before
 * the mutex is released, so the next holder always sees it.
 */
export async function runOnce<R>(
  env: LockEnv,
  mutex: Lock,
  tick: number | string,
  body: OnceBody<R>,
  given: OnceOptions | undefined,
): Promise<OnceResult<R>> {
  const { atMostOnce = false, ...options } = validate.options("once", given, ONCE_RULES);
  requireRecords(env);
  let result: OnceResult<R> | undefined;
  // `isFinished` is set if the body returned without a way of noticing that its lock was lost. Only
  // then is its work known to be complete, so that the tick may be recorded late.
  const progress = { isFinished: false, wasHeld: false };
  const observed: OnceBody<R> = async (held) => {
    const returned = await runObserved(held, (it) => body(it, tick));
    progress.isFinished = returned.isFinished;
    return returned.value;
  };
  try {
    await mutex.run(async (held) => {
      // Not before the wait, because a store learns its server's settings from its sessions.
      const { atMostOnceRefusal } = env.store;
      if (atMostOnce && atMostOnceRefusal) throw new LockError("refused", atMostOnceRefusal);
      progress.wasHeld = true;
      result = await runUnlessRecorded(env, held, tick, observed, atMostOnce);
    }, options);
  } catch (error) {
    // Losing the lock does not matter once the result is certain.
    if (result) return result;
    // The tick may have been recorded as started, and the body may have run.
    if (progress.wasHeld) markMaybeApplied(error);
    const hasExpired = error instanceof LockLost && error.cause !== "revoked";
    if (!hasExpired || !progress.isFinished || atMostOnce) throw error;
    const outcome = await recordLate(env, mutex, tick, options).then(
      () => "its tick has been recorded",
      (failure: unknown) => `its tick could not be recorded: ${messageOf(failure)}`,
    );
    throw new LockLost(error.cause, `${error.message}. The body finished, and ${outcome}`);
  }
  return result!;
}

/**
 * Records the tick of a body that finished although its lock expired. This takes the mutex again,
 * because a write without it could undo that of the current holder.
 */
function recordLate(
  env: LockEnv,
  mutex: Lock,
  tick: number | string,
  options: WaitOptions,
): Promise<void> {
  const record = async (held: HeldLock): Promise<void> => {
    const ticks = await readTicks(env, held);
    if (ticks.stateOf(tick) !== "open") return;
    await writeTicks(env, held, ticks.withLate(tick));
  };
  // The session has ended, and the signal applies only to the first wait.
  const { session: _session, signal: _signal, ...rest } = options;
  return mutex.run(record, { ...rest, waitMs: RECORD_TIMEOUT_MS });
}

/** See `Locks.lastCompletedTick`. */
export async function readLastCompleted(
  env: LockEnv,
  name: string,
  options: ListOptions | undefined,
): Promise<number | string | undefined> {
  const { signal } = validate.options("lastCompletedTick", options, SIGNAL_RULES);
  requireRecords(env);
  const record = await requestStore(env, signal && sharedSignal(signal), (call) =>
    env.store.readRecord!(name, call),
  );
  return parseRecord(name, record).last;
}

function requireRecords({ store }: LockEnv): void {
  if (store.readRecord && store.writeRecord) return;
  throw new LockError("refused", "once() needs a store with readRecord and writeRecord");
}

async function runUnlessRecorded<R>(
  env: LockEnv,
  held: HeldLock,
  tick: number | string,
  body: OnceBody<R>,
  atMostOnce: boolean,
): Promise<OnceResult<R>> {
  const ticks = await readTicks(env, held);
  const state = ticks.stateOf(tick);
  if (state === "completed") return { kind: "skipped" };
  if (state === "unfinished") return { kind: "skipped", unfinished: true };
  if (state === "too-old") {
    throw new LockError(
      "invalid-option",
      `tick ${tick} of "${held.name}" is older than its last ${REMEMBERED_TICKS} recorded ticks, ` +
        "so it may already have run. Either this clock is behind, or that of another instance was " +
        "ahead. In that case, correct it and use a new name for the job",
    );
  }
  if (atMostOnce) await writeTicks(env, held, ticks.with(tick, "unfinished"));
  throwIfLost(held);
  const value = await body(held, tick);
  await writeTicks(env, held, ticks.with(tick, "completed"));
  return { kind: "completed", value };
}

async function readTicks(env: LockEnv, held: HeldLock): Promise<CompletedTicks> {
  const record = await whileHeld(env, held, (call) => env.store.readRecord!(held.name, call));
  return parseRecord(held.name, record);
}

function parseRecord(name: string, record: string | undefined): CompletedTicks {
  const ticks = record === undefined ? CompletedTicks.NONE : CompletedTicks.parse(record);
  if (ticks) return ticks;
  const message = `the stored ticks of "${name}" are corrupt or from a newer release`;
  throw new LockError("refused", message);
}

async function writeTicks(env: LockEnv, held: HeldLock, ticks: CompletedTicks): Promise<void> {
  const outcome = await whileHeld(env, held, (call) =>
    env.store.writeRecord!(Handle.placeOf(held), held.token, ticks.serialize(), call),
  );
  if (outcome === "written") return;
  throw new LockLost("revoked", `lock "${held.name}" was lost before its tick was confirmed`);
}

/**
 * Retries a request until the lock is lost. Nothing is sent after that, because a body that saw
 * its signal abort may have returned with its work unfinished.
 */
async function whileHeld<T>(
  env: LockEnv,
  held: HeldLock,
  send: (call: StoreCall) => Promise<T>,
): Promise<T> {
  const { clock, random, onRetry } = env;
  const deadlineMs = clock.now() + RECORD_TIMEOUT_MS;
  const backoff = new Backoff(STORE_BACKOFF, random);
  for (;;) {
    throwIfLost(held);
    try {
      return await requestStore(env, held.signal, send);
    } catch (error) {
      const mayRetry = error instanceof LockError && error.code === "unreachable";
      if (!mayRetry || clock.now() >= deadlineMs) throw error;
      onRetry(error, held.name);
    }
    await pause(clock, backoff.next(), held.signal);
  }
}

function throwIfLost(held: HeldLock): void {
  if (held.isValid) return;
  if (held.signal.reason instanceof LockError) throw held.signal.reason;
  const message = `the body of once("${held.name}") released its lock, so the tick did not complete`;
  throw new LockError("invalid-option", message);
}

/** The outcome of a body that returned. */
interface Returned<R> {
  readonly value: R;
  /** False if the body may have noticed that its lock was lost, and skipped part of its work. */
  readonly isFinished: boolean;
}

/**
 * Runs a body, and observes whether it reads `validUntil`. A body that blocks the event loop
 * loses its lock without noticing, because its signal aborts only when timers run again.
 */
async function runObserved<R>(
  held: HeldLock,
  body: (held: HeldLock) => Promise<R> | R,
): Promise<Returned<R>> {
  let hasReadDeadline = false;
  const value = await body(
    new Proxy(held, {
      get: (target, key) => {
        hasReadDeadline ||= key === "validUntil";
        const member: unknown = Reflect.get(target, key);
        return typeof member === "function" ? (member.bind(target) as unknown) : member;
      },
    }),
  );
  // `isValid` and `check` abort the signal when they find a loss, but `validUntil` does not.
  const isLossVisible = hasReadDeadline ? !held.isValid : held.signal.aborted;
  return { value, isFinished: !isLossVisible };
}
