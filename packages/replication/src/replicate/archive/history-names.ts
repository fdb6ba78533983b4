/** The names of a history's files, `TO_FROM_STORE_CLUSTER.KIND`. Their contents never change. */
import { MARK_PATTERN } from "../entries/position.ts";

/** The digests of the store ID and the cluster ID of a file's records. */
export interface Origin {
  readonly store: string;
  /** The cluster ID changes at each recovery and each restore from a backup. */
  readonly cluster: string;
}

export interface HistoryFile extends Origin {
  readonly name: string;
  /**
   * - `calls`: the records after the mark `from`, up to `to`.
   * - `replaced`: the same, and the last one has replaced the state.
   * - `state`: the state at `to`, which equals `from`, in the format of a backup.
   */
  readonly kind: "calls" | "replaced" | "state";
  readonly from: string;
  readonly to: string;
  /** If several files have a record, a reader uses the one with the lowest distance. @default 0 */
  readonly distance?: number;
}

const NAME = new RegExp(
  `^(?<to>${MARK_PATTERN})_(?<from>${MARK_PATTERN})_(?<store>[\\da-f]{12})_(?<cluster>[\\da-f]{12})\\.(?<kind>calls|replaced|state)$`,
);

export function nameOf({ to, from, store, cluster, kind }: Omit<HistoryFile, "name">): string {
  return `${to}_${from}_${store}_${cluster}.${kind}`;
}

/** Returns the files of a history among the names, in the order of their ends. */
export function parseFiles(names: Iterable<string>): HistoryFile[] {
  return [...names].sort().flatMap((name) => {
    const fields = NAME.exec(name)?.groups as Omit<HistoryFile, "name"> | undefined;
    return fields ? { ...fields, name } : [];
  });
}
