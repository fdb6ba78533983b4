/** The start of the name of every lock in a directory. */
export const LOCK_PREFIX = ".quorate-lock";

/** Whether a directory entry belongs to a lock. Replacing or removing it would break the lock. */
export function isLockName(name: string): boolean {
  return name.startsWith(LOCK_PREFIX);
}
