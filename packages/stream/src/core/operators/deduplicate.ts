import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { TTL_OPTION } from "../../base/check-values.ts";
import { validate } from "../../base/stream-error.ts";
import type { ProcessFactory } from "./process.ts";
import type { Key } from "../state/key-groups.ts";
import type { TimeToLive } from "../state/time-to-live.ts";

export interface DeduplicateOptions {
  /**
   * - `"first"` emits the first record of each key immediately, and no others.
   * - `"last"` emits each record whose event time is not older than that of the last one emitted
   *   for its key. A sink that upserts by key ends up with the newest record.
   */
  readonly keep: "first" | "last";
  /**
   * When a key expires and counts as new again. This bounds the state. With `domain: "event"`, a
   * record that is `ttlMs` or more behind the watermark is dropped as late if its key has no state.
   *
   * @default keys never expire
   */
  readonly ttl?: TimeToLive;
}

const RULES: OptionRules<DeduplicateOptions> = {
  keep: required(is.oneOf("first", "last")),
  ttl: TTL_OPTION,
};

/** Stores a flag or a timestamp for each key, not the record. */
export function deduplicate<K extends Key, T>(
  options: DeduplicateOptions,
): ProcessFactory<K, T, T> {
  const { keep, ttl } = validate.options("deduplicate", options, RULES);
  const eventTtlMs = ttl?.domain === "event" ? ttl.ttlMs : undefined;
  return (context) => {
    // The state for such a record would expire immediately, so all of its duplicates would pass.
    const isLate = (timestampMs: number): boolean =>
      eventTtlMs !== undefined && timestampMs + eventTtlMs <= context.watermarkMs;
    if (keep === "first") {
      const isSeen = context.state.value<boolean>("seen", ttl);
      return {
        onRecord(value, timestampMs) {
          if (isSeen.get()) return;
          if (isLate(timestampMs)) return context.countLate();
          isSeen.set(true);
          context.emit(value);
        },
      };
    }
    const newestAtMs = context.state.value<number>("newest at", ttl);
    return {
      onRecord(value, timestampMs) {
        const newestMs = newestAtMs.get();
        if (newestMs === undefined && isLate(timestampMs)) return context.countLate();
        if (newestMs !== undefined && timestampMs < newestMs) return;
        newestAtMs.set(timestampMs);
        context.emit(value);
      },
    };
  };
}
