import { remove } from "@quorate/kv";
import { timeOrderedId } from "@quorate/runtime";
import { type GroupKv, type Place, saidBy, swap, written } from "./groups.ts";
import {
  after,
  decodeOwnership,
  encodeOwnership,
  type Extent,
  gapsIn,
  type Key,
  keysBetween,
  type Ownership,
} from "./ownership.ts";

/** Keys that are deleted at once: the store answers nobody else meanwhile. */
const PAGE_KEYS = 200;

/**
 * Removes what a group has of a range that it does not serve, unless it says something else of it by now. Resolves with
 * whether it is surely gone.
 */
export async function discard(place: Place, start: Key, record: string): Promise<boolean> {
  const { end } = decodeOwnership(record);
  // First of all, so that no write of a move comes in between.
  const dropped: Ownership = { state: "dropped", end, id: timeOrderedId() };
  if ((await swap(place, start, [record, dropped])) === undefined) return false;
  // No move makes records that overlap. Where a store has such, the keys of the other one must stay.
  const kept = (await saidBy(place.group)).filter(({ state }) => state !== "dropped");
  for (const gap of gapsIn({ start, end }, kept)) {
    await purge(place.group, gap, start, encodeOwnership(dropped));
  }
  return (await swap(place, start, [dropped, undefined])) !== undefined;
}

/** Deletes the keys, as long as the group says so of the range that begins at `owner`. */
async function purge(group: GroupKv, keys: Extent, owner: Key, record: string): Promise<void> {
  for (let { start } = keys; ;) {
    const page = { limit: PAGE_KEYS, keysOnly: true };
    const { kvs, more } = await group.range(keysBetween(start, keys.end), page);
    if (kvs.length === 0) return;
    const end = more ? after(kvs.at(-1)!.key) : keys.end;
    if (!(await written(group, owner, record, [remove(keysBetween(start, end))])) || !more) return;
    start = end;
  }
}
