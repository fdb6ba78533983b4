import type { OptionRules } from "@quorate/runtime/options/internal";
import { checkFunction } from "../../check-function.ts";
import { TTL_OPTION } from "../../check-values.ts";
import { validate } from "../../stream-error.ts";
import { checkingFirstResult } from "../../warnings.ts";
import type { CoProcessFactory } from "../co-process.ts";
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
  join = checkingFirstResult("the function of temporalJoin", join);
  const { ttl } = validate.options("temporalJoin", options, RULES);
  return (context) => {
    const state = context.state as OperatorStates;
    const waiting = state.buffer<Timed<Left>>("waiting");
    const versions = state.buffer<StoredVersion<Version>>("versions", ttl);
    /** Retains the version that is valid at the watermark, and all later ones. */
    const withoutPast = (list: StoredVersion<Version>[]): StoredVersion<Version>[] => {
      const past = firstAfter(list, context.watermarkMs) - 1;
      if (past <= 0) return list;
      const retained = list.slice(past);
      const { value, timestampMs } = retained[0] as Timed<Version>;
      retained[0] = { value, timestampMs, followsPruned: true };
      return retained;
    };
    return {
      onLeft(left, timestampMs) {
        if (timestampMs <= context.watermarkMs) return context.countLate();
        const list = waiting.get() ?? [];
        insertByTime(list, { value: left, timestampMs });
        waiting.set(list);
        if (list[0]?.timestampMs === timestampMs) context.setTimer("event", timestampMs);
      },
      onRight(version, timestampMs) {
        const list = withoutPast(versions.get() ?? []);
        const [oldest] = list;
        const isPast = timestampMs <= context.watermarkMs;
        if (isPast && oldest && timestampMs < oldest.timestampMs) return context.countLate();
        insertByTime(list, { value: version, timestampMs });
        versions.set(withoutPast(list));
      },
      onTimer() {
        const list = waiting.get() ?? [];
        const due = firstAfter(list, context.watermarkMs);
        const table = versions.get() ?? [];
        for (let at = 0; at < due; at++) {
          const { value, timestampMs } = list[at] as Timed<Left>;
          const next = firstAfter(table, timestampMs);
          const version = table[next - 1];
          // Event time starts again in a run after the input ended, so the version may be gone.
          if (table[next]?.followsPruned) context.countLate();
          else context.emit(join(value, version && versions.expose(version).value), timestampMs);
        }
        const rest = list.slice(due);
        if (rest[0]) {
          waiting.set(rest);
          context.setTimer("event", rest[0].timestampMs);
        } else {
          waiting.clear();
        }
      },
    };
  };
}
