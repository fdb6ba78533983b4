import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { KvError, validate } from "../kv-error.ts";
import type { KeyValue, RangeResult } from "../operation-result.ts";
import type { KeyRange } from "../prefix.ts";
import { checkRange, NATURAL, RANGE_KEYS, RANGE_RULES } from "./call-arguments.ts";
import type { KvClient, RangeOptions, ReadCallOptions } from "./kv-client.ts";

/** Options for `scan`. */
export interface ScanOptions extends ReadCallOptions {
  /**
   * The revision of all pages. With `"latest"`, each page is read at the current revision, so
   * compaction cannot interrupt a long scan, but the scan may see part of a transaction.
   *
   * @default the revision of the first page
   */
  readonly revision?: number | "latest";
  /** Maximum keys in total. 0 means no limit. @default 0 */
  readonly limit?: number;
  /** Maximum keys per page. @default 1_000 */
  readonly pageKeys?: number;
  /** Maximum size of a page, as for `range`. @default 1_048_576 */
  readonly maxBytes?: number;
}

const PAGE_KEYS = 1_000;
const PAGE_BYTES = 1_048_576;
/** A larger step between two pages may be a restore, after which old revisions prove nothing. */
const MAX_REVISIONS_PER_PAGE = 1_000_000;
/** After so many writes since its first page, a scan prepares for a compaction. */
const BUSY_REVISIONS = 500;
/** Options of `range`, such as `keysOnly`, are passed on to it. A scan reports no count. */
type AllOptions = Omit<RangeOptions, "countOnly" | "revision"> & ScanOptions;
const { countOnly: _countOnly, ...PAGE_RULES } = RANGE_RULES;
const { countOnly: _count, limit: _limit, maxBytes: _maxBytes, ...SCAN_KEYS } = RANGE_KEYS;
export const SCAN_RULES: OptionRules<AllOptions> = {
  ...PAGE_RULES,
  revision: is.either(NATURAL, is.oneOf("latest")),
  pageKeys: is.integer({ min: 0, max: Infinity }),
};

/**
 * Iterates over a range of any size in key order and at one revision, reading one page at a time as needed.
 *
 * @example
 * ```ts fragment
 * for await (const { key, value } of scan(client, withPrefix("orders/"))) …
 * ```
 * @throws {KvError} Same as `KvClient.range`, including `compacted` if the store compacts
 *   that revision during the scan, and keys that the scan has not reached have changed.
 */
export async function* scan(
  kv: Pick<KvClient, "range">,
  keys: KeyRange,
  scanOptions?: ScanOptions,
): AsyncGenerator<KeyValue> {
  checkRange("scan's range", keys, SCAN_KEYS);
  const checked = validate.options<AllOptions>("scan", scanOptions, SCAN_RULES);
  const {
    pageKeys = PAGE_KEYS,
    maxBytes = PAGE_BYTES,
    limit: total,
    revision,
    ...rangeOptions
  } = checked;
  let options: RangeOptions = rangeOptions;
  if (revision && revision !== "latest") options = { ...options, revision };
  const pinsFirstPage = !revision && !(keys as RangeOptions).revision;
  let remaining = total || Infinity;
  let limit = pageKeys;
  /** The store's revision at the last page. */
  let storeRevision = 0;
  /** The number of keys after the last page, once a compaction is likely. `NaN` if counting failed. */
  let unread: number | undefined;
  const page = async (range: KeyRange): Promise<RangeResult> => {
    if (total) limit = Math.min(limit || Infinity, remaining);
    for (;;) {
      try {
        return await kv.range(range, { ...options, limit, maxBytes, skipCount: true });
      } catch (error) {
        const code = error instanceof KvError && error.code;
        if (code === "future-revision" && pinsFirstPage && options.consistency === "stale") {
          // This page has reached a node that is behind the node of the first page.
          options = { ...options, consistency: "linearizable" };
          continue;
        }
        if (code === "compacted" && pinsFirstPage && options.revision) {
          const later = await unchangedAt(kv, range, options, unread);
          if (later === undefined || later - storeRevision > MAX_REVISIONS_PER_PAGE) {
            const { message, compactRevision = 0 } = error as KvError;
            const remedy = 'to scan keys that change meanwhile, pass revision: "latest"';
            throw new KvError(code, `${message}; ${remedy}`, { compactRevision, cause: error });
          }
          options = { ...options, revision: later };
          continue;
        }
        // A caller's own `range`, such as one on a state machine, may ignore `maxBytes`.
        if (code !== "result-too-large" || limit === 1) throw error;
        limit = Math.ceil((limit || PAGE_KEYS) / 4);
      }
    }
  };
  const { target = "key", order = "ascending" } = options.sort ?? {};
  const isInKeyOrder = target === "key" && order === "ascending";
  for (let rest = keys; ;) {
    const result = await page(rest);
    if (pinsFirstPage && !options.revision) options = { ...options, revision: result.revision };
    const { kvs, more } = result;
    remaining -= kvs.length;
    if (!more || kvs.length === 0 || remaining <= 0) return yield* kvs;
    const ascending = isInKeyOrder ? kvs : kvs.toSorted((a, b) => Buffer.compare(a.key, b.key));
    // Appending a zero byte gives the smallest key after the page's largest.
    const next = Buffer.concat([ascending.at(-1)!.key, Buffer.of(0)]);
    const passed = { key: rest.key, rangeEnd: next };
    rest = { ...rest, key: next };
    const written = result.revision - (storeRevision || result.revision);
    const isBusy =
      2 * written >= kvs.length || result.revision - options.revision! >= BUSY_REVISIONS;
    storeRevision = result.revision;
    if (unread !== undefined) unread -= kvs.length;
    else if (pinsFirstPage && isBusy)
      unread = await countKeys(kv, rest, options).catch(() => Number.NaN);
    // A page in descending key order has skipped all the remaining keys.
    const continues =
      target === "key" ? isInKeyOrder : await hasEveryKey(kv, result, passed, options);
    yield* kvs;
    if (!continues) {
      const message = "scan continues its pages in ascending key order; remove sort, or use range";
      throw new KvError("invalid-option", message);
    }
  }
}

/** Counts in pages, because one count would block the node for as long as the range is large. */
async function countKeys(
  kv: Pick<KvClient, "range">,
  { key, rangeEnd }: KeyRange,
  { revision, consistency, signal, timeoutMs }: RangeOptions,
): Promise<number> {
  const options = { revision, consistency, signal, timeoutMs, keysOnly: true } as ScanOptions;
  let count = 0;
  for await (const _ of scan(kv, { key, rangeEnd }, options)) count++;
  return count;
}

/**
 * Returns the current revision if the range is the same as at `revision`, where it had `count` keys.
 * A write shows in a key's revision, and a deletion only in the count.
 */
async function unchangedAt(
  kv: Pick<KvClient, "range">,
  { key, rangeEnd }: KeyRange,
  { revision, signal, timeoutMs }: RangeOptions,
  count: number | undefined,
): Promise<number | undefined> {
  if (count === undefined) return undefined;
  const changes = { minModRevision: revision! + 1, limit: 1, keysOnly: true, signal, timeoutMs };
  const now = await kv.range({ key, rangeEnd }, changes as RangeOptions);
  return now.kvs.length === 0 && now.count === count ? now.revision : undefined;
}

/** Whether a sorted page has every key in `range`, apart from those that were created after it. */
async function hasEveryKey(
  kv: Pick<KvClient, "range">,
  page: RangeResult,
  range: KeyRange,
  options: RangeOptions,
): Promise<boolean> {
  const { kvs, more } = await kv.range(range, {
    ...options,
    maxCreateRevision: Math.min(options.maxCreateRevision || Infinity, page.revision),
    keysOnly: true,
    limit: page.kvs.length,
  });
  const hexOf = ({ key }: KeyValue): string => Buffer.from(key).toString("hex");
  const inPage = new Set(page.kvs.map(hexOf));
  return !more && kvs.every((each) => inPage.has(hexOf(each)));
}
