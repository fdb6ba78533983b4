import type { Deadline } from "./deadline.ts";
import type { Branch } from "./participant.ts";

/** A key in the decision store, and the time since it was written. */
export interface DecisionAge {
  readonly key: string;
  readonly ageMs: number;
}

/**
 * The decision store: durable records of how transactions and saga steps ended. The first write
 * to a key wins.
 */
export interface Decisions {
  /**
   * Verifies the store and creates what is missing.
   *
   * @throws {TransactionsError} `unsuitable`.
   */
  start(): Promise<void>;
  /**
   * Atomically and durably writes `decision` under all `keys`, unless one of them exists.
   *
   * @returns The stored decision: this one or the earlier one.
   * @throws If it is unknown whether the decision was written.
   */
  decide(keys: readonly string[], decision: string): Promise<string>;
  /** Returns the decision under the first of `keys` that exists. */
  find(keys: readonly string[]): Promise<string | undefined>;
  /**
   * Returns a `decide` that also commits `branch`, in the same local transaction. Returns
   * `undefined` for a branch of another database.
   */
  commitWith(branch: Branch): Decisions["decide"] | undefined;
  /** Lists the keys that start with `prefix`, with their age by the store's clock. */
  list(prefix: string): Promise<readonly DecisionAge[]>;
  /** Deletes one key. Succeeds if the key does not exist. */
  remove(key: string): Promise<void>;
  /** Deletes the keys that start with `prefix` and are older than `olderThanMs`. */
  forget(prefix: string, olderThanMs: number): Promise<void>;
  /**
   * Same as `forget`, but retains every key that starts with one of `except`. A store without this
   * method is not pruned while an old saga or branch still needs its records.
   *
   * @param except One prefix for each old branch and eight for each old open saga, so the list can
   * be too long for one SQL statement.
   */
  prune?(prefix: string, olderThanMs: number, except: readonly string[]): Promise<void>;
}

const STORE = "the decision store";

/**
 * Returns the coordinator's view of the store. Keys get the prefix `name/`, so that other names
 * can use the same IDs. Every call has the deadline, except for starting and pruning, which may
 * take long.
 */
export function decisionsOf(name: string, decisions: Decisions, deadline: Deadline): Decisions {
  const prefix = `${name}/`;
  const own = (keys: readonly string[]): string[] => keys.map((key) => prefix + key);
  const prune = decisions.prune?.bind(decisions);
  return {
    start: () => decisions.start(),
    decide: (keys, decision) => deadline(STORE, () => decisions.decide(own(keys), decision)),
    find: (keys) => deadline(STORE, () => decisions.find(own(keys))),
    commitWith: (branch) => {
      const commit = decisions.commitWith(branch);
      return commit && ((keys, decision) => deadline(STORE, () => commit(own(keys), decision)));
    },
    list: async (from) => {
      const found = await deadline(STORE, () => decisions.list(prefix + from));
      return found.map(({ key, ageMs }) => ({ key: key.slice(prefix.length), ageMs }));
    },
    remove: (key) => deadline(STORE, () => decisions.remove(prefix + key)),
    forget: (from, olderThanMs) => decisions.forget(prefix + from, olderThanMs),
    ...(prune && {
      prune: (from, olderThanMs, except) => prune(prefix + from, olderThanMs, own(except)),
    }),
  };
}
