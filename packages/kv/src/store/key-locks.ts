/**
 * The locks of prepared branches, which `@quorate/transactions` stores as ordinary keys. A key's
 * exclusive lock is `LOCKS + KEY`, and its shared locks start with `LOCKS + KEY + "\0\0\0"`.
 */
import type { ByteString } from "../byte-string.ts";
import type { StoreEngine } from "../engine/store-engine.ts";
import type { Entry } from "../history/entry.ts";
import { KvError } from "../kv-error.ts";

const LOCKS = "transactions/locks/";
const LOCKS_END = "transactions/locks0";

export function isLock({ key }: Entry): boolean {
  return key.startsWith(LOCKS);
}

export function hasLocks(engine: StoreEngine): boolean {
  return engine.range(LOCKS, LOCKS_END, 1).length > 0;
}

/**
 * Rejects a command that has written a locked key. A command that also changes a lock is exempt,
 * because that is how a branch finishes.
 *
 * @throws {KvError} `conflict`. The caller must then roll the command back.
 */
export function checkUnlocked(engine: StoreEngine, written: readonly Entry[]): void {
  if (written.some(isLock) || !written.some(({ key }) => isLocked(engine, key))) return;
  throw new KvError("conflict", "a prepared transaction has locked a key; retry the write");
}

function isLocked(engine: StoreEngine, key: ByteString): boolean {
  const lock = LOCKS + key;
  // An engine cannot look up a key that is too long for it to store.
  const spareBytes = engine.maxKeyBytes - lock.length;
  if (spareBytes >= 0 && engine.get(lock)) return true;
  return spareBytes >= 3 && engine.range(`${lock}\0\0\0`, `${lock}\0\0\u0001`, 1).length > 0;
}
