/** The actions of `backup`. This module is loaded only when one of them runs. */
import type { CreatedBackup } from "@quorate/kv/archive";
import { pause, systemClock } from "@quorate/runtime";
import { isProgrammingError, messageOf } from "@quorate/runtime/options/internal";
import {
  type AddedBackup,
  type AddedSection,
  BackupWriter,
} from "../../nodes/backup/backup-writer.ts";
import { Catalog } from "../../nodes/backup/catalog.ts";
import { isoTime, print, printList, printWarning } from "../../nodes/backup/output.ts";
import { openPlace, type Place } from "../../nodes/backup/place.ts";
import { pruneBackups, type PruneOptions } from "../../nodes/backup/prune-backups.ts";
import { Restore } from "../../nodes/backup/restore.ts";
import { readManifest, unlessBroken } from "../../nodes/backup/restore-point.ts";
import { type Verified, verifyBackups } from "../../nodes/backup/verify-backups.ts";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import { inBytes, Progress } from "../../supervisor/progress.ts";
import { EXIT_INTERRUPTED, stopSignal } from "../../supervisor/stop-signal.ts";
import type { GatewayOptions } from "./ask-gateway.ts";
import { GatewayCluster } from "./gateway-cluster.ts";
import { grouped, show, tableOf } from "./terminal.ts";

export { withClusterErrors } from "../../nodes/backup/output.ts";

export interface KeyOptions {
  /** The directory of the encryption keys. */
  readonly keys?: string | undefined;
}

export interface CreateOptions extends GatewayOptions, KeyOptions {
  readonly full?: true;
  readonly differential?: true;
  readonly follow?: true;
  readonly plaintext?: true;
}

export interface RestoreOptions extends GatewayOptions, KeyOptions {
  readonly at?: number;
}

export type CheckBackup = (backup: Restore) => void;

const FOLLOW_INTERVAL_MS = 1_000;
const FOLLOWING = "Backing up every change, until Ctrl-C.";
/** A section that lags less than this is not reported while following. */
const REPORTED_LAG_MS = 5_000;
/** While following, a restore point that takes longer than this is reported. */
const REPORTED_WAIT_MS = 10_000;
/** After Ctrl-C, the backup in progress has this long to finish. */
const STOP_TIMEOUT_MS = 10_000;
/** `list` reads only this many of the newest manifests. A day of following adds 86,400. */
const MAX_CHECKED_MANIFESTS = 100;
/** The reasons for a full backup that was not requested. */
const FULL_REASONS: Readonly<Record<string, string>> = {
  forgotten: ": the store has compacted the revisions after the last backup",
  "another-store": ": the last backup is of another store, or from before a restore",
};

export async function create(
  format: FileFormat<string>,
  location: string,
  { full, differential, follow, keys, plaintext, ...gateway }: CreateOptions,
): Promise<void> {
  if ([full, differential, follow].filter(Boolean).length > 1) {
    const message = "only one of --full, --differential and --follow can be used";
    throw new ClusterError("invalid-option", message);
  }
  const kind = full ? "full" : differential ? "differential" : "incremental";
  const cluster = new GatewayCluster(gateway, format);
  // A follower waits through later outages, but a wrong address must fail at its start.
  if (follow) await cluster.layout();
  const place = await openPlace(location, keys);
  if (follow) return untilStopped((signal) => followCluster(cluster, place, plaintext, signal));
  const progress = await Progress.on(process.stderr);
  await using writer = new BackupWriter(cluster, place, {
    kind,
    plaintext,
    onProgress: progress.report,
    onWarning: printWarning,
  });
  const { point, isNew, stores, sections, notIncluded } = await writer
    .add()
    .finally(() => progress.end());
  for (const [name, created] of stores) print(`${name}: ${describeStore(created)}`);
  for (const [name, added] of sections) print(`${name}: ${describeSection(added)}`);
  const time = isoTime(point.timeMs);
  print(isNew ? `Created restore point ${time}.` : `Nothing changed since restore point ${time}.`);
  printList("Not included", notIncluded);
}

async function untilStopped(work: (signal: AbortSignal) => Promise<unknown>): Promise<void> {
  const stop = stopSignal();
  const stopping = new AbortController();
  void stop.received.then(() => stopping.abort());
  print(FOLLOWING);
  const finished = new AbortController();
  void stop.received.then(async () => {
    await pause(systemClock, STOP_TIMEOUT_MS, [finished.signal]);
    if (finished.signal.aborted) return;
    // This is safe at any moment, because an object is stored either completely or not at all.
    print(
      `The backup in progress did not finish in ${STOP_TIMEOUT_MS / 1_000} s, and is abandoned.`,
    );
    process.exit(EXIT_INTERRUPTED);
  });
  try {
    await work(stopping.signal);
  } finally {
    finished.abort();
    stop.ignore();
  }
}

/** Adds restore points until the signal aborts. A failure is printed once, and retried. */
async function followCluster(
  cluster: GatewayCluster,
  place: Place,
  plaintext: boolean | undefined,
  signal: AbortSignal,
): Promise<void> {
  const onFailure = (error: unknown): void => print(`A consolidation failed: ${messageOf(error)}`);
  await using writer = new BackupWriter(cluster, place, {
    isFollowing: true,
    plaintext,
    onFailure,
    onWarning: printWarning,
  });
  const reportedLags = new Map<string, string>();
  let failure: string | undefined;
  let omitted: string | undefined;
  let isFirst = true;
  while (!signal.aborted) {
    const slow = systemClock.setTimer(REPORTED_WAIT_MS, () => {
      if (failure !== undefined) return;
      failure = `still waiting for the gateway or the storage after ${REPORTED_WAIT_MS / 1_000} s`;
      print(`No restore point was added yet: ${failure}`);
    });
    try {
      const added = await writer.add().finally(() => slow.cancel());
      printNews(added, reportedLags);
      if (isFirst || failure) print(`Restore point ${isoTime(added.point.timeMs)} is current.`);
      if (omitted !== added.notIncluded.join()) printList("Not included", added.notIncluded);
      omitted = added.notIncluded.join();
      isFirst = false;
      failure = undefined;
    } catch (error) {
      // At the start, a wrong option or token cannot be fixed by waiting.
      const isMistake = isFirst && (error as { code?: string }).code === "invalid-option";
      if (isMistake || isProgrammingError(error)) throw error;
      if (failure !== messageOf(error)) print(`No restore point was added: ${messageOf(error)}`);
      failure = messageOf(error);
    }
    await pause(systemClock, FOLLOW_INTERVAL_MS, [signal]);
  }
}

function printNews({ stores, sections }: AddedBackup, reportedLags: Map<string, string>): void {
  for (const [name, created] of stores) {
    if (created.fullSince) print(`${name}: ${describeStore(created)}`);
  }
  for (const [name, { saved, lag }] of sections) {
    const ageMs = systemClock.wallTime() - saved.timeMs;
    if (lag === undefined || ageMs < REPORTED_LAG_MS || reportedLags.get(name) === lag) continue;
    reportedLags.set(name, lag);
    print(`${name}: restore points have its state of ${Math.round(ageMs / 1_000)} s ago: ${lag}`);
  }
}

function describeStore({ part, fullSince }: CreatedBackup): string {
  if (!part) return "nothing new";
  const { fromRevision, revision, bytes } = part;
  const from = fromRevision === 0 ? "everything" : `from revision ${grouped(fromRevision)}`;
  const reason = FULL_REASONS[fullSince ?? ""] ?? "";
  return `${from} to revision ${grouped(revision)}, ${inBytes(bytes)}${reason}`;
}

function describeSection({ part }: AddedSection): string {
  if (!part) return "nothing new";
  return `${part.after === undefined ? "everything" : "changes"}, ${inBytes(part.bytes)}`;
}

export async function list(location: string, json: boolean | undefined): Promise<void> {
  const { plain } = await openPlace(location);
  const catalog = await Catalog.of(plain);
  const corrupt = new Set<string>();
  await Promise.all(
    catalog.manifests.slice(-MAX_CHECKED_MANIFESTS).map(async ({ name }) => {
      // Listing needs no read access, so a failed read proves nothing.
      if (!(await unlessBroken(() => readManifest(plain, name)).catch(() => true)))
        corrupt.add(name);
    }),
  );
  const parts = await catalog.storeParts();
  const { sectionParts, startMs } = catalog;
  const added = [
    ...parts.map(({ madeAtMs, bytes }) => ({ timeMs: madeAtMs, bytes })),
    ...sectionParts,
  ].toSorted((one, other) => one.timeMs - other.timeMs);
  // Each part is counted for the last restore point that was started before it.
  const restorePoints = catalog.manifests.toReversed().map(({ name, timeMs, madeAtMs, bytes }) => {
    let addedBytes = bytes;
    while ((added.at(-1)?.timeMs ?? -Infinity) >= timeMs) addedBytes += added.pop()?.bytes ?? 0;
    return {
      name,
      time: isoTime(madeAtMs),
      timeMs: madeAtMs,
      addedBytes,
      ...(corrupt.has(name) && { isCorrupt: true }),
    };
  });
  restorePoints.reverse();
  show(json, { parts, restorePoints }, () => {
    const shardRows = parts
      .filter(({ madeAtMs }) => madeAtMs < startMs)
      .map(({ store = "", madeAtMs, fromRevision, revision, bytes }) => [
        store,
        isoTime(madeAtMs),
        `${fromRevision === 0 ? "all" : grouped(fromRevision)} to ${grouped(revision)}`,
        inBytes(bytes),
      ]);
    // Plain lines, because laying out a table of a week of restore points takes too long.
    const pointLines = restorePoints.map(({ time, addedBytes, isCorrupt }) => {
      const note = isCorrupt ? "  its manifest is corrupt" : "";
      return `${time}  ${inBytes(addedBytes).padStart(12)}${note}`;
    });
    const shardTable = (): string => tableOf(["shard", "time", "revisions", "size"], shardRows);
    const blocks = [
      shardRows.length > 0 && `Backups of single shards:\n${shardTable()}`,
      pointLines.length > 0 && `${"restore point".padEnd(33)}added\n${pointLines.join("\n")}`,
    ];
    return blocks.filter(Boolean).join("\n") || "No backups were found.";
  });
}

export async function verify(location: string, { keys }: KeyOptions): Promise<void> {
  const progress = await Progress.on(process.stderr);
  const place = await openPlace(location, keys);
  const { restorePoints, shardBackups, faults } = await verifyBackups(
    place,
    progress.report,
  ).finally(() => progress.end());
  for (const fault of faults) print(fault);
  if (faults.length > 0) {
    const spans = brokenSpans(restorePoints);
    if (spans.length > 0) printList("Restore points that cannot be restored", spans);
    if (restorePoints.at(-1)?.isBroken ?? true) {
      print("Run `backup create --full`, so that new backups do not depend on these parts.");
    }
    const count = faults.length === 1 ? "1 fault" : `${grouped(faults.length)} faults`;
    throw new ClusterError("bad-input", `${count} in the backups of ${location}`);
  }
  if (restorePoints.length > 0) print(`Restore points checked: ${grouped(restorePoints.length)}.`);
  if (shardBackups > 0) print(`Backups of single shards checked: ${grouped(shardBackups)}.`);
  print("All backups can be restored.");
}

/** Describes each run of consecutive broken restore points in one line. */
function brokenSpans(points: Verified["restorePoints"]): readonly string[] {
  const spans: string[] = [];
  let first: string | undefined;
  for (const [index, { timeMs, isBroken }] of points.entries()) {
    if (!isBroken) continue;
    const time = isoTime(timeMs);
    first ??= time;
    if (points[index + 1]?.isBroken) continue;
    spans.push(first === time ? time : `${first} to ${time}`);
    first = undefined;
  }
  return spans;
}

/** @param alternative A command that creates a new cluster from a backup. */
export async function restore(
  format: FileFormat<string>,
  location: string,
  { at, keys, ...gateway }: RestoreOptions,
  alternative: string | undefined,
  check?: CheckBackup,
): Promise<void> {
  const cluster = new GatewayCluster(gateway, format, alternative);
  const backup = await Restore.open(location, { atMs: at, keys });
  check?.(backup);
  await backup.into(cluster);
}

export async function prune(
  location: string,
  { keys, ...options }: PruneOptions & KeyOptions,
): Promise<void> {
  const place = await openPlace(location, keys);
  const { manifests, parts } = await pruneBackups(place, options);
  if (!manifests && parts.size === 0) printWarning(`No backups were found in ${location}.`);
  const removed = options.dryRun ? "would be removed" : "removed";
  if (manifests) print(`${grouped(manifests.length)} restore points ${removed}`);
  for (const [name, objects] of parts) {
    const bytes = objects.reduce((sum, object) => sum + object.bytes, 0);
    print(`${name}: ${grouped(objects.length)} parts ${removed}, ${inBytes(bytes)}`);
  }
  if (manifests && options.days === 0) {
    print("The last hour is always retained, because a running backup may need it.");
  }
}
