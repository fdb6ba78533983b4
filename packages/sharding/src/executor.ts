import {
  type Compare,
  modRevision,
  type Operation,
  put,
  range,
  remove,
  type TransactionResult,
  utf8,
  version,
  type WriteOutcome,
} from "@quorate/kv";
import { backoffBoundMs, timeOrderedId } from "@quorate/runtime/internal";
import { type Clock, pause } from "@quorate/runtime";
import { Copy } from "./copy.ts";
import type { CopyResult, Effects, GroupState, Procedure, StrayKey } from "./core/effects.ts";
import type { Extent, Ownership } from "./core/ownership.ts";
import { commitMetadata, entriesOf, groupOf, type Groups, PAGE, writeFailed } from "./groups.ts";
import { bytesOf, keyOf, userKeys } from "./keys.ts";
import {
  ADMISSION_KEY,
  ALL_RECORDS,
  CANDIDATE_KEY,
  decodeRecord,
  encodeRecord,
  lastAdmissionIs,
  recordExists,
  recordKey,
  VOTE_KEY,
} from "./records.ts";
import type { ShardedTransaction } from "./sharded-kv.ts";

export interface ExecutorOptions {
  readonly groups: Groups;
  readonly clock: Clock;
  /** Maximum rate at which a move copies keys. @default 10_000 */
  readonly keysPerSecond?: number | undefined;
  /** Routes a transaction to the owner of its keys. Only `adopt` needs it. */
  readonly route?: (transaction: ShardedTransaction) => Promise<WriteOutcome<TransactionResult>>;
}

type AsyncEffects = {
  [Kind in keyof Effects]: (
    ...args: Parameters<Effects[Kind]>
  ) => ReturnType<Effects[Kind]> | Promise<ReturnType<Effects[Kind]>>;
};

/** Keys per delete. A store handles no other request while it deletes them. */
const PURGE_PAGE_KEYS = 200;
/** Keys that `adopt` transfers concurrently. */
const ADOPT_PAGE_KEYS = 256;
const MIN_BACKOFF_MS = 10;
const MAX_BACKOFF_MS = 1_000;

/** Runs a procedure of the core, and performs its effects on the stores. */
export async function execute<Result>(
  procedure: Procedure<Result>,
  options: ExecutorOptions,
): Promise<Result> {
  const effects = new StoreEffects(options);
  try {
    let step = procedure.next();
    while (!step.done) {
      const { kind, args } = step.value;
      let result: unknown;
      try {
        result = await Reflect.apply(effects[kind], effects, args);
      } catch (error) {
        step = procedure.throw(error);
        continue;
      }
      step = procedure.next(result);
    }
    return step.value;
  } finally {
    await effects.stopCopy();
  }
}

/** Implements `Effects`, which documents each method. It makes no decisions. */
class StoreEffects implements AsyncEffects {
  readonly #options: ExecutorOptions;
  #copy: Copy | undefined;

  constructor(options: ExecutorOptions) {
    this.#options = options;
  }

  newId(): string {
    return timeOrderedId();
  }

  now(): number {
    return this.#options.clock.now();
  }

  backOff(attempt: number): Promise<void> {
    return pause(this.#options.clock, backoffBoundMs(MIN_BACKOFF_MS, attempt, MAX_BACKOFF_MS));
  }

  async read(group: string): Promise<GroupState> {
    const success = [
      range(ALL_RECORDS),
      range(ADMISSION_KEY),
      range(VOTE_KEY),
      range(CANDIDATE_KEY),
    ];
    const { results } = await this.#kv(group).read({ compares: [], success, failure: [] });
    const [admission] = entriesOf(results[1]);
    const [vote] = entriesOf(results[2]);
    return {
      records: entriesOf(results[0]).map((stored) => decodeRecord(group, stored)),
      lastAdmission: admission && utf8(admission.value),
      vote: vote && utf8(vote.value),
      isCandidate: entriesOf(results[3]).length > 0,
    };
  }

  async count(group: string, extent: Extent): Promise<number> {
    return (await this.#kv(group).range(userKeys(extent), { countOnly: true })).count;
  }

  async replace(
    before: readonly Ownership[],
    after: readonly Ownership[],
  ): Promise<number | undefined> {
    const [first] = before;
    if (!first) throw new TypeError("replace needs a record to compare");
    const removed = before.filter(({ start }) => !after.some((each) => each.start === start));
    const { succeeded, revision, results } = await this.#commit(first.group, {
      compares: before.map(recordExists),
      success: [...after.map(putRecord), ...removed.map(({ start }) => remove(recordKey(start)))],
      failure: [range(recordKey(first.start))],
    });
    if (succeeded) return revision;
    // An earlier attempt whose response was lost may have succeeded.
    const [current] = entriesOf(results[0]);
    const [wanted] = after;
    if (!wanted) return current ? undefined : revision;
    return current && utf8(current.value) === encodeRecord(wanted)
      ? current.modRevision
      : undefined;
  }

  async admit(record: Ownership, lastAdmission: string | undefined): Promise<boolean> {
    const { groups, clock } = this.#options;
    const isImport = record.state === "importing";
    const compares = [lastAdmissionIs(lastAdmission), version(recordKey(record.start), "=", 0)];
    // Discarding an import deletes every key in its range, so the range must start out empty.
    if (isImport) compares.push(version(userKeys(record), "=", 0));
    const success = [putRecord(record), put(ADMISSION_KEY, record.id)];
    const transaction = { compares, success, failure: [] };
    return (await commitMetadata(groups, record.group, transaction, clock, !isImport)).succeeded;
  }

  async nominate(group: string): Promise<void> {
    await this.#commit(group, { compares: [], success: [put(CANDIDATE_KEY, "")], failure: [] });
  }

  async vote(group: string, initial: string): Promise<string> {
    const { results } = await this.#commit(group, {
      compares: [version(VOTE_KEY, "=", 0)],
      success: [put(VOTE_KEY, initial)],
      failure: [range(VOTE_KEY)],
    });
    const [earlier] = entriesOf(results[0]);
    return earlier ? utf8(earlier.value) : initial;
  }

  async copy(claim: Ownership, claimRevision: number, importing: Ownership): Promise<CopyResult> {
    await this.stopCopy();
    const { groups, clock, keysPerSecond = 10_000 } = this.#options;
    this.#copy = new Copy({ groups, clock, source: claim.group, claimRevision, importing });
    return this.#copy.start(keysPerSecond);
  }

  finishCopy(frozenRevision: number): Promise<CopyResult> {
    if (!this.#copy) throw new TypeError("no copy is in progress");
    return this.#copy.finish(frozenRevision);
  }

  async stopCopy(): Promise<void> {
    await this.#copy?.stop();
    this.#copy = undefined;
  }

  async purge(dropped: Ownership, extent: Extent): Promise<void> {
    const page = { limit: PURGE_PAGE_KEYS, keysOnly: true, skipCount: true };
    for (let { start } = extent; ;) {
      const rest = userKeys({ start, end: extent.end });
      const { kvs, more } = await this.#kv(dropped.group).range(rest, page);
      const last = kvs.at(-1);
      if (!last) return;
      // The last key starts the next page, because its successor may exceed the store's key size.
      const end = more ? keyOf(last.key) : extent.end;
      // Evidence: the `dropped` record still exists, so no range has moved in since.
      const isDeleted = await this.#deleteIf(
        dropped.group,
        [recordExists(dropped)],
        remove(userKeys({ start, end })),
      );
      if (!isDeleted || !more) return;
      start = end;
    }
  }

  async reclaim(group: string): Promise<void> {
    const kv = this.#kv(group);
    if (!kv.compact || !kv.disarm) return;
    // Deleted keys count toward the quota until their history is compacted.
    const { revision } = await kv.range(ALL_RECORDS, { countOnly: true });
    await kv.compact(revision);
    await kv.disarm();
  }

  async readStrays(
    group: string,
    extent: Extent,
    lastAdmission: string | undefined,
  ): Promise<readonly StrayKey[] | undefined> {
    const { succeeded, results } = await this.#kv(group).read({
      compares: [lastAdmissionIs(lastAdmission)],
      success: [range(userKeys(extent), { ...PAGE, limit: ADOPT_PAGE_KEYS })],
      failure: [],
    });
    if (!succeeded) return undefined;
    return entriesOf(results[0]).map(({ key, value, modRevision: revision, lease }) => ({
      key: keyOf(key),
      value,
      revision,
      isLeased: lease !== 0,
    }));
  }

  async insert(keys: readonly StrayKey[]): Promise<readonly StrayKey[]> {
    const { route } = this.#options;
    if (!route) throw new TypeError("insert needs a route");
    const insertOne = async (stray: StrayKey): Promise<StrayKey[]> => {
      const key = bytesOf(stray.key);
      const outcome = await route({
        compares: [version(key, "=", 0)],
        success: [put(key, stray.value)],
        failure: [range(key)],
      });
      if (outcome.kind !== "committed") {
        throw writeFailed("the owner of an adopted key", outcome, stray.key);
      }
      if (outcome.result.succeeded) return [stray];
      // An interrupted call may have inserted the key already.
      const [existing] = entriesOf(outcome.result.results[0]);
      return existing && Buffer.compare(existing.value, stray.value) === 0 ? [stray] : [];
    };
    return (await Promise.all(keys.map(insertOne))).flat();
  }

  async deleteStrays(
    group: string,
    keys: readonly StrayKey[],
    lastAdmission: string | undefined,
  ): Promise<number> {
    const deletions = keys.map((stray) => {
      const key = bytesOf(stray.key);
      const isStillStray = [lastAdmissionIs(lastAdmission), modRevision(key, "=", stray.revision)];
      return this.#deleteIf(group, isStillStray, remove(key));
    });
    return (await Promise.all(deletions)).filter(Boolean).length;
  }

  async #deleteIf(group: string, compares: Compare[], deletion: Operation): Promise<boolean> {
    return (await this.#commit(group, { compares, success: [deletion], failure: [] })).succeeded;
  }

  #commit(group: string, transaction: ShardedTransaction): Promise<TransactionResult> {
    return commitMetadata(this.#options.groups, group, transaction, this.#options.clock);
  }

  #kv(group: string) {
    return groupOf(this.#options.groups, group);
  }
}

function putRecord(record: Ownership): Operation {
  return put(recordKey(record.start), encodeRecord(record));
}
