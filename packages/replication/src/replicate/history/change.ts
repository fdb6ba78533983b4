import type { Actions } from "../definition/definition.ts";
import {
  type Batch,
  type Call,
  decodeEntry,
  encodeEntry,
  OUTCOME,
  type RanBatch,
} from "../entries/entry.ts";
import {
  LAST,
  markIn,
  ordinalIn,
  partsOf,
  placeOf,
  positionOf,
  storeIn,
} from "../entries/position.ts";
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

/** The calls of one batch, which stay encoded until they reach their reader. */
export interface PackedCalls extends Pick<RanBatch, "calls" | "outcomes" | "events" | "timeMs"> {
  readonly kind: "calls";
  /** That of its last call. */
  readonly position: string;
  readonly fired: TimerArguments | undefined;
}

export type PackedChanges = ChangeNotice | PackedCalls;

const isListed = (outcome: number): boolean => (outcome & OUTCOME.isListed) !== 0;

/** Returns the changes of a record. They have neither writes nor results. */
export function changesOf(record: HistoryRecord, store: string): PackedChanges[] {
  const { mark, replacement, fired } = record;
  const round = roundIn(record);
  if (replacement || round?.restored) {
    const placed = { position: positionOf(placeOf(mark), store), atMs: partsOf(mark).timeMs };
    if (replacement && replacement.kind !== "restored")
      return [{ kind: replacement.kind, ...placed, version: replacement.version }];
    const { to, path = [] } = { ...replacement, ...round?.restored };
    return [{ kind: "restored", ...placed, to: to && positionOf(to, store), path }];
  }
  let ordinal = round ? ordinalBefore(round.batches) : LAST;
  return (round?.batches ?? []).flatMap((batch, at) => {
    const { outcomes, events, timeMs } = batch;
    const count = outcomes.filter(isListed).length;
    if (count === 0) return [];
    const position = positionOf(placeOf(mark, (ordinal += count)), store);
    return {
      kind: "calls",
      position,
      calls: visibleCalls(batch),
      outcomes,
      events,
      timeMs,
      fired: fired?.[at],
    };
  });
}

/** Leaves out the idempotency keys, and the calls that were rejected. */
function visibleCalls({ calls: encoded, outcomes, keys }: RanBatch): Uint8Array {
  if (!keys && outcomes.every(isListed)) return encoded;
  const batch = decodeEntry(encoded) as Batch;
  const calls = batch.calls.map(([action, args, timer], at): Call =>
    isListed(outcomes[at] ?? 0) ? [action, args, timer] : ["", []],
  );
  return encodeEntry({ ...batch, calls });
}

/** The result shares no object with the record. */
export function unpack(packed: PackedChanges): Change[] {
  if (packed.kind !== "calls") return [packed];
  const { position, calls, outcomes, events, timeMs: atMs, fired } = packed;
  const mark = markIn(position);
  const store = storeIn(position);
  const lastListed = outcomes.findLastIndex(isListed);
  const emitted = Map.groupBy(events, ({ call = lastListed }) => call);
  const changes: CallChange[] = [];
  let ordinal = ordinalIn(position) - outcomes.filter(isListed).length;
  for (const [at, [action, given, timer]] of (decodeEntry(calls) as Batch).calls.entries()) {
    if (!isListed(outcomes[at] ?? 0)) continue;
    changes.push({
      kind: "action",
      position: positionOf(placeOf(mark, ++ordinal), store),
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
