import type { ObjectStore } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { KvError } from "../kv-error.ts";
import { type ArchivedPart, isFull, LEGACY_HISTORY } from "./archived-part.ts";
import { Chains, endOf } from "./chains.ts";
import { asFault, checkPart, type PartFault, firstRevisionOf } from "./check-part.ts";
import type { LocatedBackup } from "./locate-backup.ts";

/** The result of `Archive.restoreWithReport`. */
export interface RestoreReport<R> extends LocatedBackup {
  /** The result of the target's `importFrom`. */
  readonly result: R;
  /** The corrupt or missing parts that another chain replaced. */
  readonly skipped: readonly PartFault[];
}

/**
 * Calls `read` with the contents of a backup's chain. If a part turns out to be corrupt or missing,
 * calls it again with another chain that leads to the same state.
 *
 * @throws {KvError} The part's fault and name, if there is no other chain.
 */
export async function readChain<R>(
  objects: ObjectStore,
  all: readonly ArchivedPart[],
  backup: LocatedBackup,
  read: (parts: readonly AsyncIterable<Uint8Array>[]) => Promise<R>,
): Promise<RestoreReport<R>> {
  const skipped: PartFault[] = [];
  // Each iteration excludes at least one more part, so the loop ends.
  for (let { parts } = backup; ;) {
    try {
      const result = await read(parts.map(({ name }) => objects.get(name)));
      for (const { part, error } of skipped) {
        const message = `Used other backup parts instead of ${part.name}: ${error.message}`;
        emitWarning("QUORATE_BACKUP_CORRUPT", message);
      }
      return { ...backup, parts, result, skipped };
    } catch (error) {
      if (!asFault(error)) throw error;
      const known = skipped.length;
      for (const part of parts) {
        const fault = await checkPart(objects, part);
        if (fault) skipped.push(fault);
      }
      const fault = skipped[known];
      if (!fault) throw error;
      const faulty = new Set(skipped.map(({ part }) => part));
      const remaining = all.filter((part) => !faulty.has(part));
      parts = await otherChain(objects, remaining, backup);
      if (parts.length > 0) continue;
      // The errors of an encrypted store name the object, and callers may depend on their code.
      if (!(error instanceof KvError)) throw error;
      const message = `cannot read ${fault.part.name}: ${fault.error.message}`;
      throw new KvError(fault.error.code, message, { cause: error });
    }
  }
}

/** Returns a chain of `remaining` parts that leads to the same state, or an empty array. */
async function otherChain(
  objects: ObjectStore,
  remaining: readonly ArchivedPart[],
  backup: LocatedBackup,
): Promise<readonly ArchivedPart[]> {
  const { history, revision } = backup;
  const last = backup.parts.at(-1);
  if (!last) return [];
  const chains = new Chains(remaining);
  const chain = chains.to(last, revision);
  if (chain.length > 0) return chain;
  const [part] = chains.covering([backup]);
  // Without a history ID, only an equal end shows that two parts are of the same store.
  if (!part || (history === LEGACY_HISTORY && endOf(part) !== endOf(last))) return [];
  const first = isFull(part) ? await firstRevisionOf(objects, part) : part.fromRevision;
  return (first ?? revision) <= revision ? chains.to(part, revision) : [];
}
