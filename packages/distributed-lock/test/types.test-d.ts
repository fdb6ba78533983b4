import { expectTypeOf } from "vitest";
import { createLocks } from "../src/index.ts";
import { createMemoryStore } from "../src/memory/index.ts";

const locks = createLocks(createMemoryStore());
const mutex = locks.mutex("orders/7");

const result = mutex.run(async ({ token, signal }) => {
  expectTypeOf(token).toEqualTypeOf<bigint>();
  expectTypeOf(signal).toEqualTypeOf<AbortSignal>();
  return { total: 7 };
});
expectTypeOf(result).toEqualTypeOf<Promise<{ total: number }>>();
expectTypeOf(mutex.run(() => 7, { waitMs: 2_000 })).toEqualTypeOf<Promise<number>>();
expectTypeOf(await mutex.acquire()).toExtend<AsyncDisposable>();

const accounts = locks.mutexes(["accounts/1", "accounts/2"] as const);
const moved = accounts.run(({ tokenOf, signal }) => {
  expectTypeOf(signal).toEqualTypeOf<AbortSignal>();
  return tokenOf("accounts/1");
});
expectTypeOf(moved).toEqualTypeOf<Promise<bigint>>();
expectTypeOf(await accounts.acquire({ waitMs: 2_000 })).toExtend<AsyncDisposable>();

// @ts-expect-error: each name has its own token.
await accounts.run(({ token }) => token);
// @ts-expect-error: another client may hold one of the names.
await (await accounts.tryAcquire()).release();
// @ts-expect-error: the names are an array.
locks.mutexes("accounts/1");
// @ts-expect-error: another client may hold the lock.
await (await mutex.tryAcquire()).release();
// @ts-expect-error: a duration is a number of milliseconds.
await mutex.run(() => {}, { waitMs: "2s" });
// @ts-expect-error: a promise has already started, outside the lock.
await mutex.run(Promise.resolve());
// @ts-expect-error: locks need a store.
createLocks();

expectTypeOf(locks.metrics()).toBeObject();
expectTypeOf(locks.election("e").metrics()).toBeObject();
// @ts-expect-error The limit of a wait is `waitMs`.
void mutex.acquire({ timeoutMs: 1 });
