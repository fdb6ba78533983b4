/**
 * The names in a location: backups, `SEQUENCE-TIME-STORE-CHANGE-HISTORY.backup`, and the empty
 * files that relate two histories, `HISTORY-RELATION-OTHER.mark`.
 */

/** The parts of a name. They let a new leader continue the schedule without reading a backup. */
export interface BackupName {
  readonly name: string;
  /** Orders the backups, because clocks can be wrong. */
  readonly sequence: number;
  readonly createdAtMs: number;
  /** The `digest` of the store ID. */
  readonly storeId: string;
  /** The `digest` of `Progress.lastChange`. */
  readonly change: string;
  /** The `digest` of the cluster ID, which changes at each restore or recovery. */
  readonly history: string;
}

export interface Mark {
  readonly history: string;
  /**
   * - `follows`: `history` began to write in a location that had backups of `other`.
   * - `rivals`: each was running after the other had begun.
   * - `copies`: `other` saw `history` begin, and has changed its own state since.
   */
  readonly relation: "follows" | "rivals" | "copies";
  readonly other: string;
}

const NAME =
  /^(\d{8,15})-(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)-([\da-f]{12})-([\da-f]{12})-([\da-f]{12})\.backup$/;
const MARK = /^([\da-f]{12})-(follows|rivals|copies)-([\da-f]{12})\.mark$/;

export function formatName({
  sequence,
  createdAtMs,
  storeId,
  change,
  history,
}: Omit<BackupName, "name">): string {
  const time = new Date(createdAtMs).toISOString().replaceAll(":", "");
  return `${String(sequence).padStart(8, "0")}-${time}-${storeId}-${change}-${history}.backup`;
}

/** Returns the scheduled backups among the names, oldest first. */
export function parseNames(names: readonly string[]): BackupName[] {
  const backups = names.toSorted().flatMap((name) => {
    const [, sequence, hour, minute, second, storeId, change, history] = NAME.exec(name) ?? [];
    const createdAtMs = Date.parse(`${hour}:${minute}:${second}`);
    if (!storeId || !change || !history || Number.isNaN(createdAtMs)) return [];
    return { name, sequence: Number(sequence), createdAtMs, storeId, change, history };
  });
  return backups.sort((a, b) => a.sequence - b.sequence);
}

export function formatMark({ history, relation, other }: Mark): string {
  return `${history}-${relation}-${other}.mark`;
}

export function parseMarks(names: readonly string[]): Mark[] {
  return names.flatMap((name) => {
    const [, history, relation, other] = MARK.exec(name) ?? [];
    return history && other ? { history, relation: relation as Mark["relation"], other } : [];
  });
}
