import type { Clock } from "@quorate/runtime";
import type { KvClient } from "../kv-client.ts";

const FIRST_PAGE_KEYS = 16;
const MAX_GROWTH = 16;
/** The intended duration of a page, in addition to a round trip. */
const PAGE_MS = 500;

/**
 * Sizes the pages of one scan by the speed of the previous page. On a slow link, a large page would
 * time out, and delay the client's other replies until its leases are lost.
 */
export function withPacedPages(
  kv: Pick<KvClient, "range">,
  clock: Clock,
  roundTripMs: number,
): Pick<KvClient, "range"> {
  let maxKeys = FIRST_PAGE_KEYS;
  return {
    async range(keys, options) {
      const limit = Math.min(maxKeys, options?.limit ?? Infinity);
      const startMs = clock.now();
      const page = await kv.range(keys, { ...options, limit });
      const growth = (PAGE_MS + roundTripMs) / (clock.now() - startMs);
      maxKeys = Math.ceil(limit * Math.min(MAX_GROWTH, growth));
      return page;
    },
  };
}
