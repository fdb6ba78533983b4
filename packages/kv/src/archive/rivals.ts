/** Detects that a store and its copy back up to the same archive. */
import { createHash } from "node:crypto";
import type { BackupPart } from "../backup/export-backup.ts";
import { KvError } from "../kv-error.ts";
import type { ArchivedPart } from "./archived-part.ts";

/** The first and the last part of one writer. */
interface Rival {
  readonly first: ArchivedPart;
  readonly last: ArchivedPart;
}

/** Returns `ArchivedPart.writer` for an exported part. */
export function writerOf({
  storeId,
  history,
}: Pick<BackupPart, "storeId" | "history">): string | undefined {
  // A log that has no ID yet changes its history when it gets one.
  if (storeId === undefined || history === undefined) return undefined;
  return createHash("sha256").update(history).digest("hex").slice(0, 12);
}

/**
 * Returns the writers with the newest store ID that took turns, oldest first. A restore or a
 * recovery never returns to an earlier history, so they are stores that ran at the same time.
 *
 * @param parts The parts of one store, in creation order.
 */
export function rivalsIn(parts: readonly ArchivedPart[]): readonly Rival[] {
  const recorded = parts.filter(({ writer }) => writer !== undefined);
  const own = recorded.filter(({ storeId }) => storeId === recorded.at(-1)?.storeId);
  const writers = [...Map.groupBy(own, ({ writer }) => writer).values()].map((written) => ({
    first: written[0]!,
    last: written.at(-1)!,
  }));
  const overlap = (one: Rival, other: Rival): boolean =>
    one.first.madeAtMs < other.last.madeAtMs && other.first.madeAtMs < one.last.madeAtMs;
  return writers.filter((one) => writers.some((other) => other !== one && overlap(one, other)));
}

/** @throws {KvError} `invalid-option` if the parts have rival writers. */
export function requireNoRivals(parts: readonly ArchivedPart[], consequence: string): void {
  const rivals = rivalsIn(parts).map(({ first, last }) => {
    const [from, to] = [first, last].map(({ madeAtMs }) => new Date(madeAtMs).toISOString());
    return `writer ${last.writer} from ${from} to ${to} (newest history: ${last.history})`;
  });
  if (rivals.length === 0) return;
  const message =
    `a store and its copy both back up to this archive: ${rivals.join(", and ")}; ${consequence}. ` +
    "Give the copy its own location, and move its parts there, whose names end in _WRITER.kv";
  throw new KvError("invalid-option", message);
}
