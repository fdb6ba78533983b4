/** The steps that complete or undo a move. Any process may take them, at any time. */
import { ShardingError } from "../sharding-error.ts";
import { perform, type Procedure } from "./effects.ts";
import { describeKey, gapsIn, isOwner, overlaps, type Ownership } from "./ownership.ts";

/** Makes the target of a decided move serve the range. Returns its new record if it does. */
export function* activate(moved: Ownership): Procedure<Ownership | undefined> {
  const { start, end, id, to } = moved;
  if (moved.state !== "moved" || to === undefined) throw unproven("activate", moved);
  const importing: Ownership = { group: to, start, end, state: "importing", id };
  const serving: Ownership = { ...importing, state: "serving" };
  return (yield* perform("replace", [importing], [serving])) === undefined ? undefined : serving;
}

/**
 * Gives a serving or frozen range a new ID and serves it. No earlier move of the range can be
 * decided after that. Returns the new record, or undefined on a conflict.
 */
export function* abortMove(source: Ownership): Procedure<Ownership | undefined> {
  const { group, start, end } = source;
  const serving: Ownership = { group, start, end, state: "serving", id: yield* perform("newId") };
  return (yield* perform("replace", [source], [serving])) === undefined ? undefined : serving;
}

/**
 * Whether `witness` proves that the keys under `leftover` are obsolete. A leftover is a record of
 * keys that its group stores but does not own. The witness is another group's record, and must have
 * been read or written after the leftover was.
 *
 * - A `moved` range has no owner until its target is activated, which happens for the whole range
 *   at once. An owner of any part of it therefore proves that the target took over.
 * - An `importing` range can be decided only while the source owns it under the move's ID. An owner
 *   of any part of it with another ID proves that the move was aborted or is complete. If it is
 *   complete, the `importing` record no longer exists, and `discard` does nothing.
 */
export function supersedes(witness: Ownership, leftover: Ownership): boolean {
  if (!isOwner(witness) || witness.group === leftover.group) return false;
  if (!overlaps(witness, leftover)) return false;
  return (
    leftover.state === "moved" || (leftover.state === "importing" && witness.id !== leftover.id)
  );
}

/**
 * The proof that a leftover may be deleted: a record that `supersedes` it, or `never-decided`,
 * which only the mover of an import can know. A `dropped` record is its own proof.
 */
export type Evidence = Ownership | "never-decided";

/**
 * Deletes a leftover record and its keys. Returns false if another process changed the record
 * first. Every deletion of a range goes through this function, and requires `evidence`.
 */
export function* discard(leftover: Ownership, evidence: Evidence): Procedure<boolean> {
  const isProven =
    leftover.state === "dropped" ||
    (evidence === "never-decided"
      ? leftover.state === "importing"
      : supersedes(evidence, leftover));
  if (!isProven) throw unproven("delete", leftover);
  const { group, start, end } = leftover;
  // Replacing the record first rejects the delayed writes of a copy, and makes the proof durable.
  const dropped: Ownership = { group, start, end, state: "dropped", id: yield* perform("newId") };
  if ((yield* perform("replace", [leftover], [dropped])) === undefined) return false;
  // Records should never overlap. If they do, the keys of the other record are spared.
  const { records } = yield* perform("read", group);
  const spared = records.filter(({ state }) => state !== "dropped");
  for (const gap of gapsIn(dropped, spared)) yield* perform("purge", dropped, gap);
  return (yield* perform("replace", [dropped], [])) !== undefined;
}

function unproven(action: string, { group, start, state }: Ownership): ShardingError {
  return new ShardingError(
    "corrupt",
    `cannot ${action} the ${state} range at ${describeKey(start)} in ${group}: no record proves that this is safe`,
  );
}
