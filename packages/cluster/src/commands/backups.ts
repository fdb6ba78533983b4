/** The actions of `backup`. This module is loaded only when one of them runs. */
import { Archive, type BackupKind, type CreatedBackup } from "@quorate/kv/archive";
import { pause, systemClock } from "@quorate/runtime";
import { isProgrammingError, messageOf } from "@quorate/runtime/options";
import { type AddedBackup, type AddedSection, BackupWriter } from "../backup/backup-writer.ts";
import { Catalog } from "../backup/catalog.ts";
import { isoTime, print, printList } from "../backup/output.ts";
import { openPlace, type Place } from "../backup/place.ts";
import { pruneBackups, type PruneOptions } from "../backup/prune-backups.ts";
import { Restore } from "../backup/restore.ts";
import { verifyBackups } from "../backup/verify-backups.ts";
import { ClusterError } from "../cluster-error.ts";
import type { FileFormat } from "../cluster-file.ts";
import { stopSignal } from "../stop-signal.ts";
import type { GatewayOptions } from "./ask-gateway.ts";
import { GatewayCluster } from "./gateway-cluster.ts";
import type { GatewayStore } from "./gateway-store.ts";
import { inBytes, Progress } from "./progress.ts";
import { grouped, show, tableOf } from "./terminal.ts";

export { withClusterErrors } from "../backup/output.ts";

export interface KeyOptions {
  /** The directory of the encryption keys. */
  readonly keys?: string | undefined;
}

export interface CreateOptions extends GatewayOptions, KeyOptions {
  readonly full?: true;
  readonly differential?: true;
  readonly follow?: true;
}

export interface RestoreOptions extends GatewayOptions, KeyOptions {
  readonly at?: number;
}

const FOLLOW_INTERVAL_MS = 1_000;
const FOLLOWING = "Backing up every change, until Ctrl-C.";
/** A section that lags less than this is not reported while following. */
const REPORTED_LAG_MS = 5_000;
/** The reasons for a full backup that was not requested. */
const FULL_REASONS: Readonly<Record<string, string>> = {
  forgotten: ": the store has compacted the revisions after the last backup",
  "another-store": ": the last backup is of another store, or from before a restore",
};

export async function create(
  format: FileFormat<string>,
  location: string,
  { full, differential, follow, keys, ...gateway }: CreateOptions,
): Promise<void> {
  if ([full, differential, follow].filter(Boolean).length > 1) {
    const message = "only one of --full, --differential and --follow can be used";
    throw new ClusterError("invalid-option", message);
  }
  const kind = full ? "full" : differential ? "differential" : "incremental";
  const cluster = new GatewayCluster(gateway, format);
  const shards = await cluster.onlyShards();
  const place = await openPlace(location, keys);
  if (shards) return backUpShards(shards, place, follow ? "follow" : kind);
  if (follow) return untilStopped((signal) => followCluster(cluster, place, signal));
  const progress = await Progress.on(process.stderr);
  await using writer = new BackupWriter(cluster, place, { kind, onProgress: progress.report });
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
  await work(stopping.signal).finally(() => stop.ignore());
}

/** Adds restore points until the signal aborts. A failure is printed once, and retried. */
async function followCluster(
  cluster: GatewayCluster,
  place: Place,
  signal: AbortSignal,
): Promise<void> {
  const onFailure = (error: unknown): void => print(`A consolidation failed: ${messageOf(error)}`);
  await using writer = new BackupWriter(cluster, place, { isFollowing: true, onFailure });
  const reportedLags = new Map<string, string>();
  let failure: string | undefined;
  let isFirst = true;
  while (!signal.aborted) {
    try {
      const added = await writer.add();
      printNews(added, reportedLags);
      if (isFirst || failure) print(`Restore point ${isoTime(added.point.timeMs)} is current.`);
      if (isFirst) printList("Not included", added.notIncluded);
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

/** Backs up each shard separately, for a gateway that cannot make restore points. */
async function backUpShards(
  shards: ReadonlyMap<string, GatewayStore>,
  place: Place,
  kind: BackupKind | "follow",
): Promise<void> {
  if ((await Catalog.of(place.plain)).startMs !== Infinity) {
    const message = `${place.name} holds restore points, but this gateway cannot add any`;
    throw new ClusterError("bad-input", `${message}; upgrade it, or choose another place`);
  }
  const all = [...shards].map(([name, source]) => {
    return { name, source, archive: new Archive({ objects: place.writing, store: name }) };
  });
  printList("Not included", ["everything but the shards: this gateway cannot make restore points"]);
  if (kind === "follow") {
    return untilStopped((signal) =>
      Promise.all(
        all.map(({ name, source, archive }) => {
          const onFailure = (error: unknown): void => print(`${name}: ${messageOf(error)}`);
          return archive.follow(source, { signal, onFailure });
        }),
      ),
    );
  }
  for (const { name, source, archive } of all) {
    print(`${name}: ${describeStore(await archive.create(source, { kind }))}`);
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
  const catalog = await Catalog.of((await openPlace(location)).plain);
  const parts = await catalog.storeParts();
  const { sectionParts, startMs } = catalog;
  const added = [
    ...parts.map(({ madeAtMs, bytes }) => ({ timeMs: madeAtMs, bytes })),
    ...sectionParts,
  ].toSorted((one, other) => one.timeMs - other.timeMs);
  // Each part is counted for the last restore point that was started before it.
  const restorePoints = catalog.manifests.toReversed().map(({ name, timeMs, bytes }) => {
    let addedBytes = bytes;
    while ((added.at(-1)?.timeMs ?? -Infinity) >= timeMs) addedBytes += added.pop()?.bytes ?? 0;
    return { name, time: isoTime(timeMs), timeMs, addedBytes };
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
    const pointLines = restorePoints.map(({ time, addedBytes }) => {
      return `${time}  ${inBytes(addedBytes).padStart(12)}`;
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
    const count = faults.length === 1 ? "1 fault" : `${grouped(faults.length)} faults`;
    throw new ClusterError("bad-input", `${count} in the backups of ${location}`);
  }
  if (restorePoints > 0) print(`Restore points checked: ${grouped(restorePoints)}.`);
  if (shardBackups > 0) print(`Backups of single shards checked: ${grouped(shardBackups)}.`);
  print("All backups can be restored.");
}

export async function restore(
  format: FileFormat<string>,
  location: string,
  { at, keys, ...gateway }: RestoreOptions,
): Promise<void> {
  const cluster = new GatewayCluster(gateway, format);
  const shards = await cluster.onlyShards();
  const backup = await Restore.open(location, { atMs: at, keys });
  await (shards ? backup.intoShards(shards) : backup.into(cluster));
}

export async function prune(location: string, options: PruneOptions): Promise<void> {
  const { manifests, parts } = await pruneBackups((await openPlace(location)).plain, options);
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
