import { type KeyRange, scan, withPrefix } from "@quorate/kv";
import { describeKey, type Key } from "./core/ownership.ts";
import type { GroupKv, Groups } from "./groups.ts";
import { bytesOf, keyOf } from "./keys.ts";
import { placementOf } from "./namespace.ts";
import { ADMISSION_KEY, CANDIDATE_KEY, VOTE_KEY } from "./records.ts";
import { ShardingError } from "./sharding-error.ts";

/** A store that is part of a key space has one of these keys, after the key space's prefix. */
const MARKERS = [VOTE_KEY, ADMISSION_KEY, CANDIDATE_KEY];

/**
 * Checks that a new key space neither contains another one nor lies within one. An existing key
 * space passes after reading only `group`.
 *
 * @throws {ShardingError} `invalid-option`.
 */
export async function requireNoOverlap(groups: Groups, group: GroupKv): Promise<void> {
  if (await hasMarker(group, "")) return;
  for (const [name, kv] of Object.entries(groups)) {
    const { store, prefix } = placementOf(kv);
    const other = (await findOuter(store, prefix)) ?? (await findInner(store, prefix));
    if (other === undefined) continue;
    throw new ShardingError(
      "invalid-option",
      `cannot initialize ${describe(prefix)}: it overlaps ${describe(other)} in ${name}; ` +
        "give each key space a namespace whose prefix does not start with another one",
    );
  }
}

async function hasMarker(store: GroupKv, prefix: Key): Promise<boolean> {
  const success = MARKERS.map((key) => ({ kind: "range", key: bytesOf(prefix + key) }) as const);
  const { results } = await store.read({ compares: [], success, failure: [] });
  return results.some((result) => result.kind === "range" && result.kvs.length > 0);
}

async function findOuter(store: GroupKv, prefix: Key): Promise<Key | undefined> {
  const shorter = Array.from({ length: prefix.length }, (_, length) => prefix.slice(0, length));
  const found = await Promise.all(shorter.map((each) => hasMarker(store, each)));
  return shorter[found.indexOf(true)];
}

async function findInner(store: GroupKv, prefix: Key): Promise<Key | undefined> {
  const userKeys: KeyRange = { ...withPrefix(bytesOf(prefix)), key: bytesOf(`${prefix}\u0001`) };
  const pages = { keysOnly: true, revision: "latest" } as const;
  for await (const entry of scan(store, userKeys, pages)) {
    const key = keyOf(entry.key);
    const marker = MARKERS.find((each) => key.endsWith(each));
    if (marker) return key.slice(0, -marker.length);
  }
  return undefined;
}

function describe(prefix: Key): string {
  return prefix === "" ? "a key space without a namespace" : `the namespace ${describeKey(prefix)}`;
}
