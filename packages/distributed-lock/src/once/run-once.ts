import { Backoff } from "@quorate/runtime";
import { critical, is, type OptionRules } from "@quorate/runtime/options";
import type { WaitOptions } from "../acquire/acquire-options.ts";
import type { HeldLock } from "../acquire/held-lock.ts";
import { Handle } from "../acquire/hold.ts";
import { pause, sharedSignal } from "../cancellation.ts";
import { CompletedTicks, REMEMBERED_TICKS } from "../core/completed-ticks.ts";
import type { LockEnv } from "../lock-env.ts";
import { LockError, LockLost } from "../lock-error.ts";
import { SIGNAL_RULES, validate, WAIT_RULES } from "../options.ts";
import type { ListOptions, Lock } from "../recipes/lock.ts";
import { request, STORE_BACKOFF } from "../request.ts";
import type { StoreCall } from "../store/coordination-store.ts";

/** Options for `Locks.once`. */
export interface OnceOptions extends WaitOptions {
  /**
   * Records the tick before the body starts, so that no instance starts it again, even if the body
   * throws or its process crashes. Such a tick stays unfinished.
   *
   * @default false
   */
  readonly atMostOnce?: boolean;
}

const ONCE_RULES: OptionRules<OnceOptions> = { ...WAIT_RULES, atMostOnce: critical(is.boolean) };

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
  try {
    await mutex.run(async (held) => {
      result = await runUnlessRecorded(env, held, tick, body, atMostOnce);
    }, options);
  } catch (error) {
    // Losing the lock does not matter once the result is certain.
    if (!result) throw error;
  }
  return result!;
}

/** See `Locks.lastCompletedTick`. */
export async function readLastCompleted(
  env: LockEnv,
  name: string,
  options: ListOptions | undefined,
): Promise<number | string | undefined> {
  const { signal } = validate.options("lastCompletedTick", options, SIGNAL_RULES);
  requireRecords(env);
  const record = await request(
    env.clock,
    env.requestTimeoutMs,
    signal && sharedSignal(signal),
    (call) => env.store.readRecord!(name, call),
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
  const record = await whileHeld(env, held, (call) => env.store.readRecord!(held.name, call));
  const ticks = parseRecord(held.name, record);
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
  { clock, random, requestTimeoutMs, onRetry }: LockEnv,
  held: HeldLock,
  send: (call: StoreCall) => Promise<T>,
): Promise<T> {
  const deadlineMs = clock.now() + RECORD_TIMEOUT_MS;
  const backoff = new Backoff(STORE_BACKOFF, random);
  for (;;) {
    throwIfLost(held);
    try {
      return await request(clock, requestTimeoutMs, held.signal, send);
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
  held.signal.throwIfAborted();
  const message = `the body of once("${held.name}") released its lock, so the tick did not complete`;
  throw new LockError("invalid-option", message);
}
