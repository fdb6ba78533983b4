import { KvError, KvStateMachine } from "@quorate/kv";
import type { ObjectStore, Position, StoredObject } from "@quorate/kv/archive";
import { type Clock, FileSystemError, systemClock } from "@quorate/runtime";
import { ClusterError } from "../../cluster-error.ts";
import { Catalog, type DatedObject, type StoredManifest } from "./catalog.ts";
import { isoTime } from "./output.ts";
import { findOtherKey, isMissingKeys, NO_KEY, type Place } from "./place.ts";
import { readManifest } from "./restore-point.ts";
import { describeRivals } from "./rival-clusters.ts";
import { checkSectionPart } from "./verify-backups.ts";

export interface PruneOptions {
  /** Retains every restore point of this many past days. */
  readonly days: number;
  /** Retains the last restore point of each day (UTC) for this many past days. */
  readonly daily: number;
  readonly dryRun?: boolean;
  /** Whether to read the newest restore point before any is removed. @default true */
  readonly verify?: boolean;
}

/** The objects that were removed, or would be. */
export interface Pruned {
  /** Undefined if the place has only backups of single shards. */
  readonly manifests: readonly StoredObject[] | undefined;
  /** By the name of the store or section. */
  readonly parts: ReadonlyMap<string, readonly StoredObject[]>;
}

/** This period is always retained, because a running backup may extend any restore point in it. */
export const GRACE_MS = 3_600_000;
const DAY_MS = 86_400_000;
const CONCURRENT_READS = 16;

/**
 * Removes the restore points that the retention policy does not need, and then the parts that no
 * other restore point needs. An interruption therefore leaves no manifest without its parts.
 *
 * @throws {ClusterError} `bad-input` if a retained restore point is broken or two clusters use the
 *   place, and `invalid-option` if the newest one needs keys. Nothing was removed.
 */
export async function pruneBackups(
  place: Place,
  { days, daily, dryRun = false, verify = true }: PruneOptions,
  clock: Clock = systemClock,
): Promise<Pruned> {
  const nowMs = clock.wallTime();
  const objects = place.plain;
  const catalog = await Catalog.of(place.hasKeys ? place.reading : objects);
  const rivals = await describeRivals(place, catalog);
  if (rivals) throw new ClusterError("bad-input", `nothing was removed, because ${rivals}`);
  // This also fails a job at its first run, while it has nothing to remove yet.
  const unread = verify && !place.hasKeys ? await catalog.newestFullParts() : [];
  if (await findOtherKey(place, unread, NO_KEY)) throw missingKeys();
  const hasPoints = catalog.startMs !== Infinity;
  const windowMs = Math.max(days * DAY_MS, hasPoints ? GRACE_MS : 0);
  // The state at the start of the period is in the last restore point before it.
  const first = catalog.manifests.findLast(({ timeMs }) => timeMs < nowMs - windowMs);
  const fromMs = first?.timeMs ?? -Infinity;
  const retained = retainedManifests(catalog.manifests, fromMs, nowMs - daily * DAY_MS);
  const needed = await neededBy([...retained], catalog, objects);
  const remove = async (unneeded: readonly StoredObject[]): Promise<void> => {
    // Newest first, so that an interruption leaves no part without its predecessor.
    for (const { name } of dryRun ? [] : unneeded.toReversed()) await objects.remove(name);
  };

  // Evidence: the policy does not retain it, and the newest restore point was read and is intact.
  const manifests = catalog.manifests.filter((manifest) => !retained.has(manifest));
  const newest = catalog.manifests.at(-1);
  if (verify && newest && manifests.length > 0) await checkPoint(place, catalog, newest);
  await remove(manifests);

  // Evidence: the part is older than a retained restore point that is itself past the grace period,
  // and every retained manifest was read and does not need it.
  const parts = new Map<string, StoredObject[]>();
  for (const part of catalog.sectionParts) {
    const unneeded = parts.getOrInsert(part.section, []);
    if (part.timeMs < fromMs && !needed.parts.has(part.name)) unneeded.push(part);
  }
  for (const unneeded of parts.values()) await remove(unneeded);
  for (const store of await catalog.stores()) {
    const positions = needed.positions.get(store) ?? [];
    // The keys and the newest restore point were checked above. Older keys may be gone.
    const policy = { days: windowMs / DAY_MS, daily, dryRun, positions, verify: false };
    parts.set(store, [...(await catalog.archive(store, clock).prune(policy))]);
  }
  return { manifests: hasPoints ? manifests : undefined, parts };
}

/**
 * Reads all parts of a restore point.
 *
 * @throws {ClusterError} `bad-input` if it cannot be restored, `invalid-option` if it needs keys.
 */
async function checkPoint(
  place: Place,
  catalog: Catalog,
  { name, madeAtMs }: StoredManifest,
): Promise<void> {
  const { stores, sections } = await readManifest(place.plain, name);
  const onError = (cause: unknown): void => {
    if (isMissingKeys(cause)) throw missingKeys();
    if (!isBroken(cause)) throw cause;
    const problem = `the newest restore point, ${isoTime(madeAtMs)}, cannot be restored`;
    const advice = "nothing was removed; run `backup create --full`, and prune again";
    throw new ClusterError("bad-input", `${problem}: ${cause.message}; ${advice}`, { cause });
  };
  for (const { part: last } of Object.values(sections)) {
    for (const part of catalog.chainTo(last)) {
      await checkSectionPart(place.reading, part.name).catch(onError);
    }
  }
  for (const [store, position] of Object.entries(stores)) {
    const moment = { ...position, keepHistory: false };
    const archive = catalog.archive(store, systemClock, place.reading);
    await archive.restore(new KvStateMachine(), moment).catch(onError);
  }
}

function missingKeys(): ClusterError {
  const advice = "nothing was removed; pass --keys DIRECTORY, or --no-verify";
  const message = `the newest backup is encrypted, and cannot be checked; ${advice}`;
  return new ClusterError("invalid-option", message);
}

/** Whether an error is about the contents of the backups, and not a transient failure. */
function isBroken(error: unknown): error is Error {
  if (error instanceof KvError) return error.code !== "unavailable";
  if (error instanceof FileSystemError) return error.code === "damaged";
  return error instanceof ClusterError;
}

function retainedManifests(
  manifests: readonly DatedObject[],
  allFromMs: number,
  dailyFromMs: number,
): ReadonlySet<DatedObject> {
  const lastOfDay = new Map(
    manifests
      .filter(({ timeMs }) => timeMs >= dailyFromMs)
      .map((manifest) => [Math.floor(manifest.timeMs / DAY_MS), manifest]),
  );
  return new Set([...lastOfDay.values(), ...manifests.filter(({ timeMs }) => timeMs >= allFromMs)]);
}

interface Needed {
  readonly parts: ReadonlySet<string>;
  readonly positions: ReadonlyMap<string, readonly Position[]>;
}

async function neededBy(
  manifests: readonly DatedObject[],
  catalog: Catalog,
  objects: ObjectStore,
): Promise<Needed> {
  const parts = new Set<string>();
  const positions = new Map<string, Position[]>();
  const add = async ({ name }: DatedObject): Promise<void> => {
    try {
      const { stores, sections } = await readManifest(objects, name);
      for (const { part: last } of Object.values(sections)) {
        for (const part of catalog.chainTo(last, parts)) parts.add(part.name);
      }
      for (const [store, position] of Object.entries(stores)) {
        // One lookup is linear in the parts, so only the newest restore point gets it.
        if (name === catalog.manifests.at(-1)?.name) await catalog.archive(store).locate(position);
        positions.getOrInsert(store, []).push(position);
      }
    } catch (cause) {
      if (!isBroken(cause)) throw cause;
      const advice = `nothing was removed; delete ${name} to give up that restore point`;
      throw new ClusterError("bad-input", `${cause.message}; ${advice}`, { cause });
    }
  };
  for (let at = 0; at < manifests.length; at += CONCURRENT_READS) {
    await Promise.all(manifests.slice(at, at + CONCURRENT_READS).map(add));
  }
  return { parts, positions };
}
