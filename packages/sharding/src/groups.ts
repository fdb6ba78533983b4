import {
  type Compare,
  type KeyValue,
  type KvClient,
  type Operation,
  type OperationResult,
  put,
  range,
  remove,
  type TransactionResult,
  utf8,
  value,
  version,
  type WriteOutcome,
} from "@quorate/kv";
import { type Clock, pause } from "@quorate/runtime";
import {
  CREATED,
  decodeOwnership,
  encodeOwnership,
  type Key,
  type Ownership,
  ownershipKey,
  ownershipsUpTo,
  startOf,
} from "./ownership.ts";
import { ShardingError } from "./sharding-error.ts";

/** What is needed of a client of a group's store. */
export type GroupKv = Pick<KvClient, "transaction" | "read" | "range" | "watch">;

/** The replicated stores that share the key space, by their names. */
export type Groups = Readonly<Record<string, GroupKv>>;

/** A range, and who serves it. */
export interface OwnedRange {
  readonly group: string;
  readonly start: Key;
  readonly end: Key;
  /** As its group has it. */
  readonly record: string;
  /** Holds as long as the group says so. */
  readonly guard: Compare;
}

/** What a group says of a range. */
export interface Said extends Ownership, Pick<OwnedRange, "start" | "record"> {
  /** Of its store, when it began to say so. */
  readonly revision: number;
}

/** In one transaction; a store takes 128. */
export const MAX_OPERATIONS = 100;

/** Options with which only the last key of a range is read. */
export const LAST_KEY = { limit: 1, sort: { target: "key", order: "descending" } } as const;

type Reason = Exclude<WriteOutcome<unknown>, { readonly kind: "committed" }>["reason"];
/** What may have been done, and can be asked for again. */
const UNKNOWN: ReadonlySet<Reason> = new Set<Reason>(["timeout", "session-expired"]);
const RETRY_MS = 20;
/** For which a group may have no leader before a step of a move is given up. */
const PATIENCE_MS = 10_000;

export function groupOf(groups: Groups, name: string): GroupKv {
  const found = groups[name];
  if (found) return found;
  throw new ShardingError("invalid-option", `there is no group ${name}`);
}

/** All that a group says. @throws {KvError} `unavailable`. */
export async function saidBy(group: GroupKv): Promise<readonly Said[]> {
  return (await group.range(ownershipsUpTo())).kvs.map(saidIn);
}

export function saidIn({ key, value: stored, modRevision: revision }: KeyValue): Said {
  const record = utf8(stored);
  return { ...decodeOwnership(record), start: startOf(key), record, revision };
}

/** A group's store, and the time that there is for it. */
export interface Place {
  readonly group: GroupKv;
  readonly clock: Clock;
}

/**
 * Has a group say something else of a range, if it says `before`; undefined: nothing. Insists until it is known whether
 * it does: a second time does no harm.
 *
 * @param more is done with it
 * @returns the revision at which it changed; undefined when the group says something else
 * @throws {ShardingError} `unavailable`, with the store's reason.
 */
export async function swap(
  place: Place,
  start: Key,
  [before, after]: readonly [before: Ownership | string, after: Ownership | undefined],
  more: readonly Operation[] = [],
): Promise<number | undefined> {
  const key = ownershipKey(start);
  const old = typeof before === "object" ? encodeOwnership(before) : before;
  const next = after && encodeOwnership(after);
  const { succeeded, revision, results } = await insisted(place, {
    compares: [saying(start, old)],
    success: [next === undefined ? remove(key) : put(key, next), ...more],
    failure: [range(key)],
  });
  if (succeeded) return revision;
  // An earlier try may have done it whose answer was lost.
  const found = keyValue(results[0]);
  const isDone = found ? utf8(found.value) === next : next === undefined;
  return isDone ? (found?.modRevision ?? revision) : undefined;
}

/**
 * Has a group say something of a range of which it says nothing. One range after the other: so each sees all others that
 * it would overlap, and a call that arrives late does nothing.
 *
 * @param makeRoom removes what is in the way, or says false and is called again; it is told whether the group has
 *   never said anything of a range
 * @throws as `swap`.
 */
export async function create(
  place: Place,
  start: Key,
  ownership: Ownership,
  makeRoom: (isFirst: boolean) => Promise<boolean>,
): Promise<void> {
  const key = ownershipKey(start);
  const record = encodeOwnership(ownership);
  for (const untilMs = place.clock.now() + PATIENCE_MS; place.clock.now() < untilMs;) {
    const [last] = (await place.group.range({ key: CREATED, rangeEnd: "" })).kvs;
    if (!(await makeRoom(last === undefined))) continue;
    const isLast = last ? value(CREATED, "=", last.value) : version(CREATED, "=", 0);
    const { succeeded, results } = await insisted(place, {
      compares: [isLast, version(key, "=", 0)],
      success: [put(key, record), put(CREATED, ownership.id)],
      failure: [range(key)],
    });
    const found = keyValue(results[0]);
    if (succeeded || (found && utf8(found.value) === record)) return;
  }
  throw failed("overloaded");
}

/**
 * Makes a change that a watch of the key space tells of, and that leaves all as it is. Resolves with its revision.
 *
 * @param place a group that has said something of a range
 * @throws as `swap`.
 */
export async function touch(place: Place): Promise<number> {
  const success = [put(CREATED, "", { ignoreValue: true })];
  return (await insisted(place, { compares: [], success, failure: [] })).revision;
}

async function insisted(
  { group, clock }: Place,
  transaction: Parameters<GroupKv["transaction"]>[0],
): Promise<TransactionResult> {
  for (const untilMs = clock.now() + PATIENCE_MS; ;) {
    const outcome = await group.transaction(transaction);
    if (outcome.kind === "committed") return outcome.result;
    if (clock.now() >= untilMs || !canPass(outcome.reason)) throw failed(outcome.reason);
    await pause(clock, RETRY_MS, []);
  }
}

function keyValue(result: OperationResult | undefined): KeyValue | undefined {
  return result?.kind === "range" ? result.kvs[0] : undefined;
}

/**
 * Does this as long as the group says so of the range; false when it says something else.
 *
 * @throws as `swap`; also when it is not known: then it may still be done, after what would come next.
 */
export async function written(
  group: GroupKv,
  start: Key,
  record: string,
  success: readonly Operation[],
): Promise<boolean> {
  const outcome = await group.transaction({
    ...{ compares: [saying(start, record)], success, failure: [] },
  });
  if (outcome.kind === "committed") return outcome.result.succeeded;
  throw failed(outcome.reason);
}

function canPass(reason: Reason): boolean {
  return reason === "unavailable" || reason === "overloaded" || UNKNOWN.has(reason);
}

function failed(reason: Reason): Error {
  const message = `a group's store says ${reason}`;
  return new ShardingError("unavailable", message);
}

/** Holds as long as the group says this of the range. */
export function saying(start: Key, record: string): Compare {
  return value(ownershipKey(start), "=", record);
}
