/** The names of scheduled backups: `SEQUENCE-TIME-HISTORY-CHANGE-CLUSTER.backup`. */
import { createHash } from "node:crypto";

/** The parts of a name. They let a new leader continue the schedule without reading a backup. */
export interface BackupName {
  readonly name: string;
  /** Orders the backups, because clocks can be wrong. */
  readonly sequence: number;
  readonly createdAtMs: number;
  /** The `digest` of `Progress.history`. */
  readonly history: string;
  /** The `digest` of `Progress.lastChange`. */
  readonly change: string;
  /** The `digest` of the ID of the cluster that wrote it. A restored cluster has another. */
  readonly cluster: string;
}

const NAME =
  /^(\d{8,15})-(\d{4}-\d\d-\d\dT\d\d)(\d\d)(\d\d\.\d{3}Z)-([\da-f]{12})-([\da-f]{12})-([\da-f]{12})\.backup$/;

export function digest(id: string): string {
  return createHash("sha256").update(id).digest("hex").slice(0, 12);
}

export function formatName({
  sequence,
  createdAtMs,
  history,
  change,
  cluster,
}: Omit<BackupName, "name">): string {
  const time = new Date(createdAtMs).toISOString().replaceAll(":", "");
  return `${String(sequence).padStart(8, "0")}-${time}-${history}-${change}-${cluster}.backup`;
}

/** Returns the scheduled backups among the names, oldest first. */
export function parseNames(names: readonly string[]): BackupName[] {
  const backups = names.toSorted().flatMap((name) => {
    const [, sequence, hour, minute, second, history, change, cluster] = NAME.exec(name) ?? [];
    const createdAtMs = Date.parse(`${hour}:${minute}:${second}`);
    if (!history || !change || !cluster || Number.isNaN(createdAtMs)) return [];
    return { name, sequence: Number(sequence), createdAtMs, history, change, cluster };
  });
  return backups.sort((a, b) => a.sequence - b.sequence);
}
