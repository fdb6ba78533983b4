/** Detects that a cluster and its copy back up to the same place. */
import type { ArchivedPart } from "@quorate/kv/archive";
import { rivalsIn } from "@quorate/kv/internal";
import type { Catalog } from "./catalog.ts";
import { isoTime } from "./output.ts";
import type { Place } from "./place.ts";
import { readManifest, unlessBroken } from "./restore-point.ts";

/** This many manifests are read before a part, after it, and at the end of the place. */
const SEARCHED_MANIFESTS = 20;

/** Describes the clusters that took turns in a place, and the remedy. Undefined if none did. */
export async function describeRivals(place: Place, catalog: Catalog): Promise<string | undefined> {
  const parts = (await catalog.storeParts()).toSorted((a, b) => a.madeAtMs - b.madeAtMs);
  // After a wrong clock, times are in order only within one store.
  const rivals = [...Map.groupBy(parts, ({ store }) => store).values()].flatMap(rivalsIn);
  if (rivals.length === 0) return undefined;
  const described: string[] = [];
  for (const written of Map.groupBy(parts, ({ writer }) => writer).values()) {
    if (!rivals.some(({ first }) => first.writer === written[0]!.writer)) continue;
    const newest = await restorePointOf(written.at(-1)!, place, catalog);
    described.push(
      `one since ${isoTime(written[0]!.madeAtMs)} (a recent restore point: ${newest})`,
    );
  }
  return (
    `a cluster and its copy both back up to ${place.name}: ${described.join(", and ")}. Give each ` +
    "a new place. To restore from this one, pass the exact time of a restore point as --at"
  );
}

/** Returns the time of the last restore point of a part's history among those that it reads. */
async function restorePointOf(
  { store = "", history, madeAtMs }: ArchivedPart,
  place: Place,
  { manifests }: Catalog,
): Promise<string> {
  const at = manifests.findLastIndex(({ timeMs }) => timeMs <= madeAtMs);
  const near = manifests.slice(Math.max(at - SEARCHED_MANIFESTS, 0), at + SEARCHED_MANIFESTS);
  for (const { name } of [...near, ...manifests.slice(-SEARCHED_MANIFESTS)].toReversed()) {
    const point = await unlessBroken(() => readManifest(place.plain, name));
    if (point?.stores[store]?.history === history) return isoTime(point.timeMs);
  }
  return "not found";
}
