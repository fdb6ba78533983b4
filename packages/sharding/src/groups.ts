import type {
  KeyValue,
  KvClient,
  OperationResult,
  Transaction,
  TransactionResult,
  WriteOutcome,
} from "@quorate/kv";
import { QUOTA_EXEMPT } from "@quorate/kv/internal";
import { type Clock, pause } from "@quorate/runtime";
import { describeValue, is, required, type Rule } from "@quorate/runtime/options/internal";
import { describeKey, type Key } from "./core/ownership.ts";
import { ShardingError, validate } from "./sharding-error.ts";

/**
 * The methods of a `KvClient` that sharding uses. `compact` and `disarm` are called only to make a
 * store writable again after a move has filled it.
 */
export type GroupKv = Pick<KvClient, "transaction" | "read" | "range" | "watch"> &
  Partial<Pick<KvClient, "compact" | "disarm">>;

/** The clients of the replicated stores that share a key space, by group name. */
export type Groups = Readonly<Record<string, GroupKv>>;

type Failure = Exclude<WriteOutcome<unknown>, { readonly kind: "committed" }>;

/** Maximum number of operations that this package puts in one transaction. A store allows 128. */
export const MAX_OPERATIONS = 100;

/** Options of `range` that read one page. */
export const PAGE = { maxBytes: 1_048_576, skipCount: true } as const;

/** Options of `range` that read only the last key. */
export const LAST_KEY = {
  limit: 1,
  skipCount: true,
  sort: { target: "key", order: "descending" },
} as const;

/** Maximum time for which an administrative step waits for a store. */
export const STEP_TIMEOUT_MS = 10_000;
const RETRY_INTERVAL_MS = 20;
const TRANSIENT: ReadonlySet<Failure["reason"]> = new Set([
  "unavailable",
  "overloaded",
  "timeout",
  "session-expired",
]);

export const GROUPS: Rule & { readonly required: true } = required({
  expected: "an object with at least one kv client, such as { g1: client }",
  accepts: (groups) => is.object().accepts(groups) && Object.keys(groups as object).length > 0,
});
const CLIENT = is.object("a kv client", ["transaction", "range"]);

export function validateGroups(groups: Groups): void {
  validate.argument("groups", groups, GROUPS);
  for (const [name, kv] of Object.entries(groups)) validate.argument(`groups.${name}`, kv, CLIENT);
}

/** @throws {ShardingError} `invalid-option` for an unknown name. */
export function groupOf(groups: Groups, name: string): GroupKv {
  const kv = Object.hasOwn(groups, name) ? groups[name] : undefined;
  if (kv) return kv;
  throw new ShardingError(
    "invalid-option",
    `unknown group ${describeValue(name)}; the groups are ${Object.keys(groups).join(", ")}`,
  );
}

/**
 * Commits an idempotent transaction on the metadata, and retries while its outcome is unknown.
 *
 * @param mayExceedQuota Whether a full store should accept it. A store can give a range away or
 *   delete one only if it can still record that.
 * @throws Same as `writeFailed`.
 */
export async function commitMetadata(
  groups: Groups,
  group: string,
  transaction: Omit<Transaction, "kind">,
  clock: Clock,
  mayExceedQuota = true,
): Promise<TransactionResult> {
  const kv = groupOf(groups, group);
  const deadlineMs = clock.now() + STEP_TIMEOUT_MS;
  for (let request = transaction; ;) {
    const outcome = await kv.transaction(request);
    if (outcome.kind === "committed") return outcome.result;
    if (outcome.reason === "no-space" && mayExceedQuota && request === transaction) {
      request = { ...transaction, compares: [...transaction.compares, QUOTA_EXEMPT] };
      continue;
    }
    if (!TRANSIENT.has(outcome.reason) || clock.now() >= deadlineMs) {
      throw writeFailed(group, outcome);
    }
    await pause(clock, RETRY_INTERVAL_MS);
  }
}

/**
 * Returns a `no-space`, `invalid-option` or `unavailable` error for a write that did not commit.
 *
 * @param key The user key with the largest value in the write.
 */
export function writeFailed(group: string, { kind, reason }: Failure, key?: Key): ShardingError {
  if (reason === "request-too-large") {
    const message =
      key === undefined
        ? `an ownership record is too large for ${group}; use shorter keys as range boundaries`
        : `cannot copy the key ${describeKey(key)} to ${group}: the request would be too large; shorten its value or delete it`;
    return new ShardingError("invalid-option", message);
  }
  if (reason === "no-space") {
    const message = `${group} is over its quota; compact and disarm it, or raise quotaBytes`;
    return new ShardingError("no-space", message);
  }
  const outcome = kind === "unknown" ? "has an unknown outcome" : "was rejected";
  return new ShardingError("unavailable", `a write to ${group} ${outcome}: ${reason}`);
}

/** Returns the entries that a `range` operation of a transaction has read. */
export function entriesOf(result: OperationResult | undefined): readonly KeyValue[] {
  return result?.kind === "range" ? result.kvs : [];
}
