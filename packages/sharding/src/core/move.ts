/**
 * Moves a range between groups while it is in use:
 *
 * 1. Claim: the source's record gets the move's ID, which aborts every earlier move of the range.
 * 2. Import: the target records `importing`, and receives the keys and their changes.
 * 3. Freeze: the source records `frozen`, and the last changes are copied.
 * 4. Decide: the source records `moved`. This single write is the commit point.
 * 5. Activate: the target records `serving`.
 * 6. Discard: the source deletes its keys.
 *
 * The mover can crash at any step. Any process can abort the move before step 4, and complete it
 * after step 4; see `recovery.ts`.
 */
import { ShardingError } from "../sharding-error.ts";
import { type CopyResult, MAX_CONFLICTS, perform, type Procedure } from "./effects.ts";
import { describeKey, isOwner, overlaps, type Ownership } from "./ownership.ts";
import { readRecords } from "./ranges.ts";
import { abortMove, activate, discard, supersedes } from "./recovery.ts";

/**
 * The outcome of a move.
 *
 * - `moved`: the target serves the range. `keys` is the number of keys in the initial copy, and
 *   `frozenMs` is the time for which reads and writes had to wait.
 * - `given-up`: another process moved, split, merged or unfroze the range first. No data is lost;
 *   `ranges` shows where the range is now.
 */
export type MoveOutcome =
  | { readonly kind: "moved"; readonly keys: number; readonly frozenMs: number }
  | { readonly kind: "given-up" };

/** The records of one move, and its progress. */
interface Move {
  readonly claim: Ownership;
  readonly frozen: Ownership;
  readonly moved: Ownership;
  readonly importing: Ownership;
  /** Set before the decision is sent. From then on, the copy may hold the only current values. */
  mayBeDecided: boolean;
  isTargetFull: boolean;
}

/** Moves a serving or frozen range to the group `to`. */
export function* moveRange(
  groups: readonly string[],
  range: Ownership,
  to: string,
): Procedure<MoveOutcome> {
  const { group, start, end } = range;
  const claim: Ownership = { group, start, end, state: "serving", id: yield* perform("newId") };
  const move: Move = {
    claim,
    frozen: { ...claim, state: "frozen", to },
    moved: { ...claim, state: "moved", to },
    importing: { ...claim, state: "importing", group: to },
    mayBeDecided: false,
    isTargetFull: false,
  };
  let decision;
  try {
    decision = yield* copyAndDecide(range, move);
  } catch (error) {
    yield* bestEffort(rollBack(move));
    throw error;
  }
  if (!decision) {
    yield* rollBack(move);
    return { kind: "given-up" };
  }
  const witness = (yield* activate(move.moved)) ?? (yield* findSuccessor(groups, move));
  const frozenMs = (yield* perform("now")) - decision.frozenAtMs;
  // Otherwise the watch would report every key that is deleted.
  yield* perform("stopCopy");
  // Evidence: the target, or a group that got the range from it, was seen to own the range.
  if (witness) yield* bestEffort(discard(move.moved, witness));
  return { kind: "moved", keys: decision.keys, frozenMs };
}

/** Steps 1 to 4. Returns undefined if another process interfered. */
function* copyAndDecide(
  range: Ownership,
  move: Move,
): Procedure<{ keys: number; frozenAtMs: number } | undefined> {
  const { claim, frozen, moved, importing } = move;
  const claimRevision = yield* perform("replace", [range], [claim]);
  if (claimRevision === undefined || !(yield* startImport(move))) return undefined;
  const keys = keysCopied(move, yield* perform("copy", claim, claimRevision, importing));
  if (keys === undefined) return undefined;

  const frozenAtMs = yield* perform("now");
  const frozenRevision = yield* perform("replace", [claim], [frozen]);
  if (frozenRevision === undefined) return undefined;
  if (keysCopied(move, yield* perform("finishCopy", frozenRevision)) === undefined)
    return undefined;
  // The `tidy` of earlier versions drops an import whose source is missing from its groups.
  const { records } = yield* perform("read", importing.group);
  if (!records.some(({ id }) => id === importing.id)) return undefined;

  move.mayBeDecided = true;
  if ((yield* perform("replace", [frozen], [moved])) === undefined) return undefined;
  return { keys, frozenAtMs };
}

/** Removes the leftovers that are in the way, and records the import. False if the claim is lost. */
function* startImport({ claim, importing }: Move): Procedure<boolean> {
  const { group, start } = importing;
  for (let conflicts = 0; conflicts <= MAX_CONFLICTS; conflicts++) {
    const { records, lastAdmission } = yield* perform("read", group);
    const obstacles = records.filter((record) => overlaps(record, importing));
    const own = obstacles.find(({ id }) => id === importing.id);
    // Before the decision, only the source has a serving record with the move's ID.
    if (own?.state === "serving") {
      throw new ShardingError(
        "invalid-option",
        `cannot move the range at ${describeKey(start)}: ${claim.group} and ${group} are the same store; give each store one name`,
      );
    }
    if (own) return true;
    // Evidence: the claim still exists after the obstacles were read, so it supersedes them.
    // Without this check, an obstacle could be the copy of a newer move.
    const source = yield* perform("read", claim.group);
    if (!source.records.some(({ id }) => id === claim.id) || obstacles.some(isOwner)) return false;
    let isClear = true;
    for (const obstacle of obstacles) isClear &&= yield* discard(obstacle, claim);
    if (!isClear) continue;
    if (yield* perform("admit", importing, lastAdmission)) return true;
    const strays = yield* perform("count", group, importing);
    if (strays > 0 && (yield* perform("read", group)).lastAdmission === lastAdmission) {
      throw new ShardingError(
        "invalid-option",
        `cannot move the range at ${describeKey(start)}: ${group} has ${strays} keys of its own in it; adopt ${group} first`,
      );
    }
  }
  throw new ShardingError(
    "unavailable",
    `cannot move the range at ${describeKey(start)}: other moves keep changing ${group}`,
  );
}

/** Returns the number of keys copied, or undefined if another process dropped the import. */
function keysCopied(move: Move, result: CopyResult): number | undefined {
  const { group, start } = move.importing;
  const failure = `cannot move the range at ${describeKey(start)}`;
  switch (result.kind) {
    case "copied":
      return result.keys;
    case "import-gone":
      return undefined;
    case "target-full":
      move.isTargetFull = true;
      throw new ShardingError("no-space", `${failure}: it does not fit into the quota of ${group}`);
    case "leased":
      throw new ShardingError(
        "invalid-option",
        `${failure}: the key ${describeKey(result.key)} has a lease, and leases cannot leave their store`,
      );
  }
}

/** Serves the range at its source again, and deletes the copy. */
function* rollBack(move: Move): Procedure<void> {
  // The source has either record, and a freeze may still be in flight. In the opposite order, it
  // could be applied between the two attempts, so that both fail and the range stays frozen.
  const restored = (yield* abortMove(move.claim)) ?? (yield* abortMove(move.frozen));
  // Evidence: this mover never sent the decision, or the source owns the range under another ID.
  const evidence = move.mayBeDecided
    ? (restored ??
      (yield* readRecords([move.claim.group])).find((each) => supersedes(each, move.importing)))
    : "never-decided";
  if (!evidence) return;
  const isDiscarded = yield* discard(move.importing, evidence);
  if (isDiscarded && move.isTargetFull) yield* perform("reclaim", move.importing.group);
}

/**
 * Called when the target no longer has the import of a decided move. Usually another process has
 * activated the range and changed it since. Returns the range's new owner, or undefined if that
 * process has also discarded the source's keys.
 */
function* findSuccessor(groups: readonly string[], move: Move): Procedure<Ownership | undefined> {
  const { moved, importing } = move;
  for (const group of new Set([importing.group, ...groups])) {
    const owner = (yield* readRecords([group])).find((each) => supersedes(each, moved));
    if (owner) return owner;
  }
  if (!(yield* readRecords([moved.group])).some(({ id }) => id === moved.id)) return undefined;
  throw new ShardingError(
    "unavailable",
    `the move of the range at ${describeKey(moved.start)} was decided, but ${importing.group} does not serve it; its keys remain in ${moved.group}`,
  );
}

/** Runs a cleanup and ignores its failure. Clients and `tidy` finish whatever it leaves. */
function* bestEffort(cleanup: Procedure<unknown>): Procedure<void> {
  try {
    yield* cleanup;
  } catch (error) {
    if (error instanceof ShardingError && error.code === "corrupt") throw error;
  }
}
