import { KvError } from "../kv-error.ts";
import type { Compare, DecodedCommand } from "../operation.ts";
import { sizeOf, type Store } from "./store.ts";

/** The size that a lease counts toward the quota. */
const LEASE_BYTES = 64;
const EXEMPT_KEY = "\0quota-exempt";
/** The most bytes that a transaction with `QUOTA_EXEMPT` can add to a full store. */
const MAX_EXEMPT_BYTES = 65_536;

/**
 * An always-true compare that makes a full store accept a small transaction. Sharding needs it to
 * record that a range is moved out of a full store, or deleted.
 */
export const QUOTA_EXEMPT: Compare = {
  target: "version",
  key: EXEMPT_KEY,
  relation: "=",
  operand: 0,
};

/**
 * Returns the most bytes that a command can add, whichever branch it takes. Tombstones are free, so
 * that keys can be deleted from a full store.
 *
 * Source: etcd's `quota.Cost`.
 */
function costOf(command: DecodedCommand): number {
  switch (command.kind) {
    case "put":
      return sizeOf(command);
    case "transaction":
      return Math.max(sumOf(command.success), sumOf(command.failure));
    case "grant-lease":
      return LEASE_BYTES;
    case "load":
      return (
        LEASE_BYTES * command.leases.length + command.kvs.reduce((sum, kv) => sum + sizeOf(kv), 0)
      );
    case "delete":
    case "range":
    case "compact":
    case "advance-revision":
    case "revoke-lease":
    case "configure":
    case "disarm":
      return 0;
  }
}

/** @throws {KvError} `no-space`. The caller must then mark the store as full. */
export function checkSpace(store: Store, command: DecodedCommand, quotaBytes: number): void {
  const cost = costOf(command);
  if (cost === 0) return;
  const { isFull } = store;
  if (!isFull && store.bytes + cost <= quotaBytes) return;
  if (cost <= MAX_EXEMPT_BYTES && isQuotaExempt(command)) return;
  throw new KvError(
    "no-space",
    `the store is full: ${store.bytes} of ${quotaBytes} bytes are used`,
  );
}

function isQuotaExempt(command: DecodedCommand): boolean {
  return command.kind === "transaction" && command.compares.some(({ key }) => key === EXEMPT_KEY);
}

function sumOf(commands: readonly DecodedCommand[]): number {
  return commands.reduce((sum, command) => sum + costOf(command), 0);
}
