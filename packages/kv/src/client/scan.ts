import { KvError } from "../kv-error.ts";
import type { KeyValue, RangeResult } from "../operation-result.ts";
import type { KeyRange } from "../prefix.ts";
import type { KvClient, ReadCallOptions } from "./kv-client.ts";

/** What to read, and how. */
export interface ScanOptions extends ReadCallOptions {
  /**
   * All keys as they were then. Without it each page is as it is when it is read, so that a scan of any length
   * goes on while the store is written to and forgets its past.
   */
  readonly revision?: number;
  /** Keys that are read at once, at most: fewer where their values are large. @default 1_000 */
  readonly pageKeys?: number;
}

const PAGE_KEYS = 1_000;

/**
 * All keys of a range, however many, in their order: page by page, as they are asked for.
 *
 * @example
 * ```ts fragment
 * for await (const { key, value } of scan(client, withPrefix("orders/"))) …
 * ```
 * @throws {KvError} `unavailable`; `compacted` when `revision` is no longer kept.
 */
export async function* scan(
  kv: Pick<KvClient, "range">,
  keys: KeyRange,
  { pageKeys = PAGE_KEYS, ...options }: ScanOptions = {},
): AsyncGenerator<KeyValue> {
  let limit = pageKeys;
  const page = async (range: KeyRange): Promise<RangeResult> => {
    for (;;) {
      try {
        return await kv.range(range, { ...options, limit });
      } catch (error) {
        const isTooLarge = error instanceof KvError && error.code === "result-too-large";
        if (!isTooLarge || limit === 1) throw error;
        limit = Math.ceil(limit / 4);
      }
    }
  };
  for (let rest = keys; ;) {
    const { kvs, more } = await page(rest);
    yield* kvs;
    const last = kvs.at(-1);
    if (!more || !last) return;
    // The first key that there can be after the last one.
    rest = { ...rest, key: Buffer.concat([last.key, Buffer.of(0)]) };
  }
}
