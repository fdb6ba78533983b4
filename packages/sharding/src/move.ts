import { type Clock, timeOrderedId } from "@quorate/runtime";
import { Copy, GivenUp } from "./copy.ts";
import { activate } from "./directory.ts";
import { discard } from "./discard.ts";
import { type Groups, groupOf, type OwnedRange, saying, swap, touch } from "./groups.ts";
import { encodeOwnership, type Ownership } from "./ownership.ts";

/**
 * How a move ended.
 *
 * - `moved`: the other group serves the range. It was neither read nor written for `frozenMs`.
 * - `given-up`: somebody else has moved, split or thawed the range meanwhile; it is where that has it.
 */
export type MoveOutcome =
  | { readonly kind: "moved"; readonly keys: number; readonly frozenMs: number }
  | { readonly kind: "given-up" };

export interface MoveOptions {
  /** The group that gets the range. */
  readonly to: string;
  /**
   * Keys that are copied a second at most, so that others have the stores, too.
   *
   * @default 10_000
   */
  readonly keysPerSecond?: number;
}

const KEYS_PER_SECOND = 10_000;
/** So little behind that the range can be frozen, or so often looked that it will not be less. */
const BEHIND_MS = 20;
const MAX_LOOKS = 10;

/**
 * Moves a range to another group while it is read and written: copied, then followed until nearly nothing is behind,
 * then frozen for what is left. The range's record in the one group decides: with `moved` there is no way back, and
 * before that the range is served again where it was. So any process may die at any time.
 *
 * @throws {ShardingError} `unavailable`; {KvError} what the stores throw. Whoever needs the range next thaws it.
 */
export async function moveRange(
  groups: Groups,
  { group, start, end, record }: OwnedRange,
  { to, keysPerSecond = KEYS_PER_SECOND }: MoveOptions,
  clock: Clock,
): Promise<MoveOutcome> {
  const move = timeOrderedId();
  const source = { group: groupOf(groups, group), clock };
  const target = { group: groupOf(groups, to), clock };
  // Each has the move's id, so that no other one can go on from it.
  const claimed: Ownership = { state: "serving", end, id: move };
  const frozen: Ownership = { ...claimed, state: "frozen", to };
  const moved: Ownership = { ...frozen, state: "moved" };

  const turn = async (before: Ownership | string, after: Ownership): Promise<number> => {
    const revision = await swap(source, start, [before, after]);
    if (revision === undefined) throw new GivenUp();
    return revision;
  };
  const copy = new Copy(target.group, start, { state: "importing", end, id: move }, clock);
  try {
    const claimedAt = await turn(record, claimed);
    await copy.begin(source.group, saying(start, encodeOwnership(claimed)), claimedAt);
    const keys = await copy.all(keysPerSecond);
    for (let looks = 1; looks <= MAX_LOOKS; looks++) {
      const beganMs = clock.now();
      await copy.follow(await touch(source));
      if (clock.now() - beganMs <= BEHIND_MS) break;
    }
    const beganMs = clock.now();
    await copy.follow(await turn(claimed, frozen));
    await turn(frozen, moved);
    await activate(target, start, end, move);
    const frozenMs = clock.now() - beganMs;
    // First, or it would be told of each key that is removed. What is not removed now is by `tidy`.
    await copy.end();
    await discard(source, start, encodeOwnership(moved)).catch(() => {});
    return { kind: "moved", keys, frozenMs };
  } catch (error) {
    const served: Ownership = { ...claimed, id: timeOrderedId() };
    for (const state of [claimed, frozen]) await swap(source, start, [state, served]);
    if (!(error instanceof GivenUp)) throw error;
    await copy.drop();
    return { kind: "given-up" };
  } finally {
    await copy.end();
  }
}
