import {
  type Compare,
  createRevision,
  type KeyValue,
  MAX_OPERATIONS,
  modRevision,
  put,
  type Put,
  range,
  remove,
  scan,
  utf8,
  withPrefix,
} from "@quorate/kv";
import { type Clock, systemClock } from "@quorate/runtime";
import type { DecisionAge, Decisions } from "../decisions.ts";
import { prefixMatcher } from "../prefix-matcher.ts";
import {
  ageOf,
  corruptRecordError,
  DECISIONS,
  getEntry,
  parseRecord,
  resultOf,
  type TransactionKv,
  validateStore,
} from "./kv-access.ts";
import { KvBranch } from "./kv-branch.ts";

/**
 * Creates a decision store in a replicated `@quorate/kv` store. It is available while a majority of
 * the nodes is. A `kv` participant with the same client commits together with the decision.
 *
 * @throws {TransactionsError} `invalid-option`.
 */
export function kvDecisions(client: TransactionKv, clock: Clock = systemClock): Decisions {
  validateStore(client, clock);
  const find: Decisions["find"] = async (keys) => {
    for (const key of keys) {
      const entry = await getEntry(client, DECISIONS + key);
      if (entry) return decisionOf(entry);
    }
    return undefined;
  };
  const puts = (keys: readonly string[], decision: string): readonly Put[] => {
    const record = JSON.stringify({ decision, atMs: clock.wallTime() });
    return keys.map((key) => put(DECISIONS + key, record));
  };
  return {
    start: async () => {},
    find,
    decide: async (keys, decision) => {
      const outcome = await client.transaction({
        compares: allAbsent(keys),
        success: puts(keys, decision),
        failure: keys.map((key) => range(DECISIONS + key)),
      });
      const { results } = resultOf("store the decision", outcome);
      const [earlier] = results.flatMap((result) => (result.kind === "range" ? result.kvs : []));
      return earlier ? decisionOf(earlier) : decision;
    },
    commitWith: (branch) => {
      if (!(branch instanceof KvBranch) || branch.client !== client) return undefined;
      return async (keys, decision) => {
        if (await branch.commitWith(allAbsent(keys), puts(keys, decision))) return decision;
        const earlier = await find(keys);
        if (earlier === undefined) throw branch.conflict();
        return earlier;
      };
    },
    list: async (prefix) => {
      const found: DecisionAge[] = [];
      for await (const entry of scan(client, withPrefix(DECISIONS + prefix), {
        revision: "latest",
      })) {
        found.push({ key: keyOf(entry), ageMs: ageOf(entry, clock) });
      }
      return found;
    },
    remove: async (key) => {
      resultOf("delete a decision", await client.delete(DECISIONS + key));
    },
    forget: (prefix, olderThanMs) => prune(client, prefix, clock.wallTime() - olderThanMs, []),
    prune: (prefix, olderThanMs, except) =>
      prune(client, prefix, clock.wallTime() - olderThanMs, except),
  };
}

function allAbsent(keys: readonly string[]): readonly Compare[] {
  return keys.map((key) => createRevision(DECISIONS + key, "=", 0));
}

function keyOf({ key }: KeyValue): string {
  return utf8(key).slice(DECISIONS.length);
}

function decisionOf(entry: KeyValue): string {
  const decision = parseRecord(entry)?.["decision"];
  if (typeof decision !== "string") throw corruptRecordError(entry);
  return decision;
}

/** The version of a key that a scan has seen. */
type Scanned = Pick<KeyValue, "key" | "modRevision">;

/** A corrupt record has no known age. It is retained, and reported after the pass. */
async function prune(
  client: TransactionKv,
  prefix: string,
  beforeMs: number,
  except: readonly string[],
): Promise<void> {
  const isRetained = prefixMatcher(except);
  const expired: Scanned[] = [];
  let corrupt: KeyValue | undefined;
  for await (const entry of scan(client, withPrefix(DECISIONS + prefix), { revision: "latest" })) {
    const record = parseRecord(entry);
    if (!record) corrupt ??= entry;
    else if (record.atMs < beforeMs && !isRetained(keyOf(entry))) {
      // A copy, because the key is a view that would retain its whole page.
      expired.push({ key: Uint8Array.from(entry.key), modRevision: entry.modRevision });
    }
    if (expired.length === MAX_OPERATIONS) await deleteUnchanged(client, expired.splice(0));
  }
  if (expired.length > 0) await deleteUnchanged(client, expired);
  if (corrupt) throw corruptRecordError(corrupt);
}

/** Skips a key that has been deleted and written again since the scan: it holds a new decision. */
async function deleteUnchanged(client: TransactionKv, entries: readonly Scanned[]): Promise<void> {
  const outcome = await client.transaction({
    compares: entries.map((entry) => modRevision(entry.key, "=", entry.modRevision)),
    success: entries.map(({ key }) => remove(key)),
    failure: [],
  });
  if (resultOf("prune decisions", outcome).succeeded || entries.length === 1) return;
  await Promise.all(entries.map((entry) => deleteUnchanged(client, [entry])));
}
