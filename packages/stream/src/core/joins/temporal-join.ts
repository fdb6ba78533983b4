import type { OptionRules } from "@quorate/runtime/options/internal";
import { checkFunction } from "../../base/check-function.ts";
import { TTL_OPTION } from "../../base/check-values.ts";
import { validate } from "../../base/stream-error.ts";
import { rejectingPromises } from "../../base/check-results.ts";
import type { CoProcessFactory } from "../operators/co-process.ts";
import type { JoinContext } from "../operators/function-operator.ts";
import type { Key } from "../state/key-groups.ts";
import type { OperatorStates } from "../state/states.ts";
import type { TimeToLive } from "../state/time-to-live.ts";
import { firstAfter, insertByTime, type Timed } from "./timed.ts";

export interface TemporalJoinOptions {
  /**
   * When a key's versions expire.
   *
   * @default never, so the state holds the latest version of every key
   */
  readonly ttl?: TimeToLive;
}

const RULES: OptionRules<TemporalJoinOptions> = { ttl: TTL_OPTION };

interface StoredVersion<T> extends Timed<T> {
  /** Set if earlier versions were pruned, so that the version before this one is unknown. */
  readonly followsPruned?: true;
}

/**
 * Joins each left record with the version of its key that was valid at its time. That is the right
 * record with the highest timestamp not above its own, or `undefined` if there is none. Among equal
 * timestamps, the last to arrive wins.
 *
 * A left record waits until the watermark reaches its time, so that versions may arrive out of
 * order. A late left record is dropped and counted, as is a version older than one that the
 * watermark has passed.
 *
 * Modeled on Flink's event-time temporal join, `FOR SYSTEM_TIME AS OF`.
 */
export function temporalJoin<K extends Key, Left, Version, Out>(
  join: (left: Left, version: Version | undefined) => Out,
  options: TemporalJoinOptions,
): CoProcessFactory<K, Left, Version, Out> {
  checkFunction("the function of temporalJoin", join);
  join = rejectingPromises("the function of temporalJoin", join);
  const { ttl } = validate.options("temporalJoin", options, RULES);
  return (given) => {
    const context = given as JoinContext<K, Out>;
    const state = context.state as OperatorStates;
    const waiting = state.buffer<Timed<Left>>("waiting");
    const versions = state.buffer<StoredVersion<Version>>("versions", ttl);
    /** The number of joined records that a waiting list still starts with. No checkpoint has them. */
    const joined = new Map<Timed<Left>[], number>();
    /** Returns the index of the version that is valid at the watermark, or -1. */
    const validIn = (list: readonly Timed<Version>[]): number =>
      firstAfter(list, context.watermarkMs) - 1;
    return {
      onLeft(left, timestampMs) {
        if (timestampMs <= context.watermarkMs) return context.countLate();
        // After a run that closed its windows, the version of this time may have been pruned.
        const oldest = timestampMs <= context.closed.throughMs ? versions.get()?.[0] : undefined;
        if (oldest?.followsPruned && timestampMs < oldest.timestampMs)
          context.closed.check(timestampMs);
        const list = waiting.get() ?? [];
        insertByTime(list, { value: left, timestampMs });
        waiting.set(list);
        if (list[joined.get(list) ?? 0]?.timestampMs === timestampMs)
          context.setTimer("event", timestampMs);
      },
      onRight(version, timestampMs) {
        context.closed.check(timestampMs);
        const list = versions.get() ?? [];
        const oldest = list[Math.max(0, validIn(list))];
        const isPast = timestampMs <= context.watermarkMs;
        if (isPast && oldest && timestampMs < oldest.timestampMs) return context.countLate();
        insertByTime(list, { value: version, timestampMs });
        const past = validIn(list);
        if (isWorthRemoving(past, list)) {
          const { value, timestampMs: validFromMs } = list[past] as Timed<Version>;
          list.splice(0, past + 1, { value, timestampMs: validFromMs, followsPruned: true });
        }
        versions.set(list);
      },
      onTimer() {
        const list = waiting.get() ?? [];
        const due = firstAfter(list, context.watermarkMs);
        const table = versions.get() ?? [];
        for (let at = joined.get(list) ?? 0; at < due; at++) {
          const { value, timestampMs } = list[at] as Timed<Left>;
          const next = firstAfter(table, timestampMs);
          const version = table[next - 1];
          if (context.watermarkMs === Infinity) context.closed.extend(timestampMs);
          // A restore can reset event time without a closed time, so the version may be gone.
          if (table[next]?.followsPruned) context.countLate();
          else context.emit(join(value, version && versions.expose(version).value), timestampMs);
        }
        joined.delete(list);
        if (due === list.length) return waiting.clear();
        context.setTimer("event", list[due]!.timestampMs);
        if (context.isPaged || isWorthRemoving(due, list)) list.splice(0, due);
        else if (due > 0) joined.set(list, due);
        waiting.set(list);
      },
      beforeBarrier() {
        for (const [list, count] of joined) list.splice(0, count);
        joined.clear();
      },
    };
  };
}

/** Removing the start of a list moves the rest, so a long list waits until an eighth has passed. */
function isWorthRemoving(count: number, list: readonly unknown[]): boolean {
  return count > 0 && (list.length <= 64 || 8 * count >= list.length);
}
