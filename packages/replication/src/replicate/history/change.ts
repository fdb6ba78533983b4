import type { Actions } from "../definition/definition.ts";
import { type Batch, decodeEntry, OUTCOME, type RanBatch } from "../entries/entry.ts";
import { LAST, partsOf, placeOf, positionOf } from "../entries/position.ts";
import { deepCopy } from "../state/value-copier.ts";
import type { AppliedAction, TimerArguments } from "./action-history.ts";
import { type HistoryRecord, ordinalBefore, roundIn } from "./record.ts";

interface Placed {
  /** Store it to resume after this change. Positions are never reused, and sort as text. */
  readonly position: string;
  /** Milliseconds since 1970. For a call, the value of `this.now`. */
  readonly atMs: number;
}

/** A call that was applied without throwing, with the events that it emitted. */
export type CallChange<A = Actions<never>, Event = unknown> =
  AppliedAction<A> extends infer Applied
    ? Applied extends unknown
      ? Omit<Applied, "index"> &
          Placed & { readonly events: readonly { readonly topic: string; readonly event: Event }[] }
      : never
    : never;

/** A change of the state that no call has made. */
export type ChangeNotice = Placed &
  (
    | { readonly kind: "created" | "migrated"; readonly version: number }
    | {
        readonly kind: "restored";
        /** The position whose state has returned. Undefined for a backup of release 0.3.0. */
        readonly to: string | undefined;
        /** The keys that lead to the restored part. Empty for the whole state. */
        readonly path: readonly string[];
      }
    /** Only the first of a feed that does not resume: it lacks the changes up to `position`. */
    | { readonly kind: "gap" }
  );

/** An item of `changes()`. */
export type Change<A = Actions<never>, Event = unknown> = CallChange<A, Event> | ChangeNotice;

/** Returns the changes of a record, in a list for each batch. They share no object with it. */
export function changesOf(record: HistoryRecord, store: string): [Change[], bytes: number][] {
  const { mark, replacement } = record;
  const round = roundIn(record);
  if (replacement || round?.restored) {
    const placed = { position: positionOf(placeOf(mark), store), atMs: partsOf(mark).timeMs };
    if (replacement && replacement.kind !== "restored")
      return [[[{ kind: replacement.kind, ...placed, version: replacement.version }], 0]];
    const { to, path = [] } = { ...replacement, ...round?.restored };
    return [[[{ kind: "restored", ...placed, to: to && positionOf(to, store), path }], 0]];
  }
  let ordinal = round ? ordinalBefore(round.batches) : LAST;
  const nextPosition = (): string => positionOf(placeOf(mark, ++ordinal), store);
  return (round?.batches ?? []).map((batch, at) => [
    callsOf(batch, record.fired?.[at], nextPosition),
    batch.events.reduce((sum, { bytes }) => sum + bytes, batch.calls.length),
  ]);
}

function callsOf(
  { calls, outcomes, events, timeMs: atMs }: RanBatch,
  fired: TimerArguments | undefined,
  nextPosition: () => string,
): CallChange[] {
  const lastListed = outcomes.findLastIndex((outcome) => outcome & OUTCOME.isListed);
  if (lastListed === -1) return [];
  const emitted = Map.groupBy(events, ({ call = lastListed }) => call);
  const changes: CallChange[] = [];
  for (const [at, [action, given, timer]] of (decodeEntry(calls) as Batch).calls.entries()) {
    if (!(outcomes[at]! & OUTCOME.isListed)) continue;
    changes.push({
      kind: "action",
      position: nextPosition(),
      atMs,
      action,
      args: timer === undefined ? given : (deepCopy(fired!.get(at)) as unknown[]),
      events: emitted.get(at)?.map(({ topic, value }) => ({ topic, event: value })) ?? [],
      hasChanged: (outcomes[at]! & OUTCOME.hasChanged) !== 0,
      timer,
    });
  }
  return changes;
}
