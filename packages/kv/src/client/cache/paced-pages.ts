import type { Clock } from "@quorate/runtime";
import type { KvClient } from "../kv-client.ts";

const FIRST_PAGE_BYTES = 16_384;
const MAX_PAGE_BYTES = 2_097_152;
const MAX_GROWTH = 8;
/** The intended duration of a page, in addition to a round trip. */
const PAGE_MS = 500;

/**
 * Fits `maxBytes` to the link's speed. On a slow link, a large page delays the client's other
 * replies until its leases are lost. On a distant one, small pages spend their time on round trips.
 */
export function withPacedPages(
  kv: Pick<KvClient, "range">,
  clock: Clock,
  roundTripMs: number,
): Pick<KvClient, "range"> {
  let maxBytes = FIRST_PAGE_BYTES;
  return {
    async range(keys, options) {
      const startMs = clock.now();
      const page = await kv.range(keys, { ...options, maxBytes });
      const growth = (PAGE_MS + roundTripMs) / (clock.now() - startMs);
      maxBytes = Math.min(MAX_PAGE_BYTES, Math.ceil(maxBytes * Math.min(MAX_GROWTH, growth)));
      return page;
    },
  };
}
