import { ShardingError } from "../sharding-error.ts";
import { MAX_CONFLICTS, perform, type Procedure, type StrayKey } from "./effects.ts";
import { describeKey, type Extent, gapsIn, KEY_SPACE, successor } from "./ownership.ts";

/**
 * Transfers the keys that a group holds outside all of its ranges to the groups that serve them.
 * Returns the number of keys transferred.
 *
 * A range can move into the group at any time, and its keys must not be mistaken for stray keys.
 * Every read and delete therefore requires that the group has admitted no range since its records
 * were read.
 */
export function* adopt(group: string): Procedure<number> {
  const progress = { adopted: 0 };
  for (let conflicts = 0; conflicts <= MAX_CONFLICTS; conflicts++) {
    const { records, lastAdmission } = yield* perform("read", group);
    let isComplete = true;
    for (const gap of gapsIn(KEY_SPACE, records)) {
      isComplete &&= yield* adoptGap(group, gap, lastAdmission, progress);
    }
    if (isComplete) return progress.adopted;
  }
  throw new ShardingError(
    "unavailable",
    `adopted only ${progress.adopted} keys of ${group}, because other processes keep changing it; call adopt again`,
  );
}

/** Returns false if the group changed in the meantime. */
function* adoptGap(
  group: string,
  gap: Extent,
  lastAdmission: string | undefined,
  progress: { adopted: number },
): Procedure<boolean> {
  for (let rest = gap; ;) {
    const page = yield* perform("readStrays", group, rest, lastAdmission);
    if (!page) return false;
    const last = page.at(-1);
    if (!last) return true;
    const leased = page.find(({ isLeased }) => isLeased);
    if (leased)
      throw notAdopted(group, leased, "it has a lease, and leases cannot leave their store");
    const stored = yield* perform("insert", page);
    // Evidence: the owner confirmed that it holds each of these keys with the same value.
    const deleted = yield* perform("deleteStrays", group, stored, lastAdmission);
    progress.adopted += deleted;
    if (deleted < stored.length) return false;
    const storedKeys = new Set(stored.map(({ key }) => key));
    const conflicting = page.find(({ key }) => !storedKeys.has(key));
    if (conflicting) throw notAdopted(group, conflicting, "it already exists with another value");
    rest = { start: successor(last.key), end: gap.end };
  }
}

function notAdopted(group: string, { key }: StrayKey, reason: string): ShardingError {
  const message = `cannot adopt the key ${describeKey(key)} of ${group}: ${reason}`;
  return new ShardingError("invalid-option", message);
}
