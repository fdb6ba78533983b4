import type { ObjectStore } from "@quorate/runtime";
import { KvError } from "../kv-error.ts";
import { type ArchivedPart, isFull, type Position } from "./archived-part.ts";
import { Chains, endOf, startOf } from "./chains.ts";
import { checkPart, type PartFault, firstRevisionOf } from "./check-part.ts";

/** A position that `Archive.verify` was given and that cannot be restored. */
export interface PositionFault {
  readonly position: Position;
  /** `not-found`: no chain of intact parts covers the position. */
  readonly error: KvError;
}

/** Options for `Archive.verify`. */
export interface VerifyOptions {
  /** Called after each part with the bytes read so far and the total. */
  readonly onProgress?: ((bytes: number, all: number) => void) | undefined;
  /** Positions that must be restorable. This also detects that the newest parts are missing. */
  readonly positions?: readonly Position[] | undefined;
}

/** Reads every part once, and returns the faults of parts followed by those of positions. */
export async function verifyParts(
  objects: ObjectStore,
  parts: readonly ArchivedPart[],
  { onProgress, positions = [] }: VerifyOptions,
): Promise<readonly (PartFault | PositionFault)[]> {
  const faults = faultsInNames(parts);
  const intact: ArchivedPart[] = [];
  const totalBytes = parts.reduce((sum, { bytes }) => sum + bytes, 0);
  let readBytes = 0;
  for (const part of parts) {
    const fault = await checkPart(objects, part);
    if (fault) faults.push(fault);
    else intact.push(part);
    readBytes += part.bytes;
    onProgress?.(readBytes, totalBytes);
  }
  faults.sort((a, b) => a.part.madeAtMs - b.part.madeAtMs);
  return [...faults, ...(await faultsInPositions(objects, intact, positions))];
}

/** Finds the parts that have no predecessor, and those that duplicate another. */
function faultsInNames(parts: readonly ArchivedPart[]): PartFault[] {
  const faults: PartFault[] = [];
  const ends = new Set(parts.map(endOf));
  const bySpan = new Map<string, ArchivedPart>();
  let chains: Chains | undefined;
  for (const part of parts) {
    if (isFull(part)) continue;
    if (!ends.has(startOf(part))) {
      chains ??= new Chains(parts);
      faults.push({ part, error: chains.gapBefore(part) });
    }
    // Release 0.3.0 does not see the parts that have a store ID, so it may repeat one.
    const span = `${startOf(part)} ${part.revision} ${part.mark} ${part.storeId}`;
    const original = bySpan.get(span);
    if (original) {
      const error = new KvError("wrong-part", `the part duplicates ${original.name}`);
      faults.push({ part, error });
    }
    bySpan.set(span, part);
  }
  return faults;
}

async function faultsInPositions(
  objects: ObjectStore,
  intact: readonly ArchivedPart[],
  positions: readonly Position[],
): Promise<PositionFault[]> {
  if (positions.length === 0) return [];
  const chains = new Chains(intact);
  const covering = chains.covering(positions);
  const firstRevisions = new Map<ArchivedPart, number | undefined>();
  const isRestorable = async (part: ArchivedPart, revision: number): Promise<boolean> => {
    if (!isFull(part) || revision === part.revision) return !!chains.lastFor(part, revision);
    if (!firstRevisions.has(part)) firstRevisions.set(part, await firstRevisionOf(objects, part));
    return (firstRevisions.get(part) ?? Infinity) <= revision;
  };
  const faults: PositionFault[] = [];
  for (const [index, position] of positions.entries()) {
    const { history, revision } = position;
    const part = covering[index];
    if (part && (await isRestorable(part, revision))) continue;
    const message = `no chain of intact parts covers revision ${revision} of history ${history}`;
    faults.push({ position, error: new KvError("not-found", message) });
  }
  return faults;
}
