import { KvStateMachine } from "@quorate/kv";
import type { PointInTime } from "@quorate/kv/archive";
import { systemClock } from "@quorate/runtime";
import {
  is,
  isProgrammingError,
  messageOf,
  type OptionRules,
} from "@quorate/runtime/options/internal";
import { isDeepStrictEqual } from "node:util";
import { ClusterError, validate } from "../../cluster-error.ts";
import { Progress } from "../../supervisor/progress.ts";
import { grouped } from "../../supervisor/terminal-text.ts";
import { COORDINATION } from "../coordination.ts";
import type { BackupCluster, ClusterLayout, RestoredStore } from "./backup-cluster.ts";
import { Catalog, type StoredManifest } from "./catalog.ts";
import {
  describeCounts,
  isoTime,
  print,
  printList,
  printWarning,
  withClusterErrors,
} from "./output.ts";
import { openPlace, type Place } from "./place.ts";
import { readManifest, type RestorePoint } from "./restore-point.ts";
import { describeRivals } from "./rival-clusters.ts";
import { checkSectionPart, noBackups } from "./verify-backups.ts";

/** Selects the backup to restore. */
export interface RestoreOptions {
  /** Restores the last backup made by this time, in ms since 1970. @default the newest */
  readonly atMs?: number | undefined;
  /** The directory of the keys, if the backups are encrypted. */
  readonly keys?: string | undefined;
}

const RULES: OptionRules<RestoreOptions> = {
  atMs: is.number({ max: Infinity }),
  keys: is.nonEmptyString,
};

/** A restore point that is dated further in the future than this causes a warning. */
const MAX_CLOCK_SKEW_MS = 60_000;

/** Everything that a backup without a restore point lacks. */
const ONLY_SHARDS = [
  "everything but the shards, because this backup has no restore point: the coordination store " +
    "with its transaction decisions, settings, the queue, leaderless stores and files",
  "consistency between shards: a transaction that was in flight may be restored in part",
];

/** A backup that was selected, and can be restored. Its methods print what they restore. */
export class Restore {
  /** The names of the shards in the backup. */
  readonly shards: readonly string[];
  /** Undefined for backups of single shards, made before restore points existed. */
  readonly point: RestorePoint | undefined;
  readonly #place: Place;
  readonly #catalog: Catalog;
  readonly #moments: ReadonlyMap<string, PointInTime>;

  /**
   * @param location A directory, or `s3://BUCKET/PREFIX`.
   * @throws {ClusterError} `invalid-option`; `bad-input` if there is no such backup, or if two
   *   clusters use the place and `atMs` is not the exact time of a restore point.
   */
  static open(location: string, options?: RestoreOptions): Promise<Restore> {
    return withClusterErrors(async () => {
      validate.argument("location", location, is.nonEmptyString);
      const { atMs, keys } = validate.options("Restore.open", options, RULES);
      const place = await openPlace(location, keys);
      const catalog = await Catalog.of(place.reading);
      const untilMs = atMs ?? Infinity;
      const manifest = manifestAt(catalog.manifests, untilMs);
      if (manifest) {
        const rivals = manifest.madeAtMs !== atMs && (await describeRivals(place, catalog));
        if (rivals) throw new ClusterError("bad-input", rivals);
        const point = await readManifest(place.plain, manifest.name);
        return new Restore(place, catalog, new Map(Object.entries(point.stores)), point);
      }
      const parts = await catalog.shardBackups();
      const times = [...parts, ...catalog.manifests].map(({ madeAtMs }) => madeAtMs);
      if (times.length === 0) throw noBackups(place);
      const oldestMs = times.reduce((one, other) => Math.min(one, other));
      if (untilMs < oldestMs) {
        const message = `no backup covers the requested moment: the oldest is from ${isoTime(oldestMs)}`;
        throw new ClusterError("bad-input", message);
      }
      const timeMs = Math.min(untilMs, catalog.startMs - 1);
      return new Restore(
        place,
        catalog,
        new Map(parts.map(({ store = "" }) => [store, { timeMs }])),
      );
    });
  }

  private constructor(
    place: Place,
    catalog: Catalog,
    moments: ReadonlyMap<string, PointInTime>,
    point?: RestorePoint,
  ) {
    this.#place = place;
    this.#catalog = catalog;
    this.#moments = moments;
    this.point = point;
    this.shards = [...moments.keys()].filter((name) => !point || name !== COORDINATION);
  }

  /**
   * Restores everything into a new cluster that is running. The cluster and all parts of the backup
   * are checked before the first write.
   *
   * @throws {ClusterError} `bad-input`, `not-ready`. The message says if the cluster was changed.
   */
  into(cluster: BackupCluster): Promise<void> {
    return withClusterErrors(async () => {
      const layout = await cluster.layout();
      this.#requireLayout(layout);
      await cluster.requireEmpty();
      const sections = Object.entries(this.point?.sections ?? {}).map(([name, saved]) => {
        return { name, timeMs: saved.timeMs, parts: this.#catalog.chainTo(saved.part) };
      });
      const { reading } = this.#place;
      for (const { name } of sections.flatMap(({ parts }) => parts)) {
        await checkSectionPart(reading, name);
      }
      // Transaction decisions must be in place before the prepared branches in the shards.
      const stores = await this.#checkStores([
        ...(this.point ? [COORDINATION] : []),
        ...this.shards,
      ]);
      await cluster.beginRestore();
      try {
        this.#printStart();
        for (const [name, keys] of stores)
          await this.#restoreStore(name, cluster.store(name), keys);
        for (const { name, timeMs, parts } of sections) {
          const openers = parts.map((part) => () => reading.get(part.name));
          const counts = await cluster.importSection(name, openers);
          const lag = timeMs === this.point?.timeMs ? "" : ` as of ${isoTime(timeMs)}`;
          print(`${name}: restored${lag}${describeCounts(counts)}`);
        }
        await cluster.finishRestore();
      } catch (cause) {
        if (isProgrammingError(cause)) throw cause;
        const advice = "the restore is incomplete: delete this cluster's data, and start again";
        throw new ClusterError("not-ready", `${messageOf(cause)}; ${advice}`, { cause });
      }
      for (const name of layout.shards) {
        if (!stores.has(name)) print(`${name}: not in the backup, so it stays empty`);
      }
      printList("Not restored", this.point?.notIncluded ?? ONLY_SHARDS);
    });
  }

  /**
   * @throws {ClusterError} `bad-input` if the backup has a store that is not among these.
   * @internal
   */
  requireStores(names: readonly string[]): void {
    const missing = this.shards.filter((name) => !names.includes(name));
    if (missing.length === 0) return;
    throw new ClusterError(
      "bad-input",
      `${this.#place.name} has backups of ${sorted(this.shards)}, but the cluster has ` +
        `${sorted(names)}; add ${sorted(missing)} to its stores and restart it, at least for the restore`,
    );
  }

  /** @throws {ClusterError} `bad-input` if the backup does not fit into such a cluster. */
  #requireLayout({ shards, sections, placement }: ClusterLayout): void {
    // Without a placement, which spreads keys over the shards, each store is addressed by name. The
    // cluster may then have more stores than the restore point.
    if (this.point && placement === undefined) this.requireStores(shards);
    else this.#requireShards(shards);
    if (!this.point) return;
    const absent = Object.keys(this.point.sections).filter(
      (name) => !sections.some((section) => section.name === name),
    );
    if (absent.length > 0) {
      const message = `the backup has ${absent.join(", ")}, but the cluster does not`;
      throw new ClusterError("bad-input", `${message}; create the cluster with the same options`);
    }
    if (isDeepStrictEqual(this.point.placement, placement)) return;
    const message = "the backup assigns keys to shards differently than the cluster does";
    throw new ClusterError("bad-input", message);
  }

  #requireShards(shards: readonly string[]): void {
    const saved = sorted(this.shards);
    if (saved === sorted(shards)) return;
    const message = `${this.#place.name} has backups of ${saved}, but the cluster has ${sorted(shards)}`;
    throw new ClusterError("bad-input", message);
  }

  /** Builds each store in memory, which reads and checks its parts. Returns the numbers of keys. */
  async #checkStores(names: readonly string[]): Promise<ReadonlyMap<string, number>> {
    const keys = new Map<string, number>();
    for (const name of names) {
      const store = new KvStateMachine();
      const moment = { ...this.#moments.get(name), keepHistory: false };
      await this.#catalog.archive(name).restore(store, moment);
      keys.set(name, store.size);
    }
    return keys;
  }

  async #restoreStore(name: string, target: RestoredStore, keys = 0): Promise<void> {
    const progress = await Progress.on(process.stderr);
    const moment = { ...this.#moments.get(name), onProgress: progress.of(name) };
    const { revision, madeAtMs, skipped } = await this.#catalog
      .archive(name)
      .restoreWithReport(target, moment)
      .finally(() => progress.end());
    for (const { part } of skipped) print(`${part.name} is corrupt; other parts were used instead`);
    const time = this.point ? "" : ` of ${isoTime(madeAtMs)}`;
    // Only some keys of the coordination store are restored.
    const counts = name === COORDINATION ? "" : describeCounts({ keys });
    print(`${name}: restored revision ${grouped(revision)}${time}${counts}`);
  }

  #printStart(): void {
    if (this.point) print(`Restoring the backup of ${isoTime(this.point.timeMs)}.`);
  }
}

/** Returns the last restore point made by a time, and warns if a wrong clock affects that. */
function manifestAt(
  manifests: readonly StoredManifest[],
  atMs: number,
): StoredManifest | undefined {
  if (atMs === Infinity) return manifests.at(-1);
  const exact = manifests.findLast(({ madeAtMs }) => madeAtMs === atMs);
  if (exact) return exact;
  const index = manifests.findLastIndex(({ madeAtMs }) => madeAtMs <= atMs);
  const nowMs = systemClock.wallTime();
  const suspect = manifests
    .slice(Math.max(index, 0))
    .find(({ timeMs, madeAtMs }) => madeAtMs !== timeMs || madeAtMs > nowMs + MAX_CLOCK_SKEW_MS);
  if (suspect) {
    printWarning(
      `A clock was wrong: a backup is dated ${isoTime(suspect.timeMs)}, but a clock showed an ` +
        "earlier time after that. The time may therefore select the wrong restore point. " +
        "`backup list` prints them in their real order, and each of its times selects exactly one.",
    );
  }
  return manifests[index];
}

function sorted(names: readonly string[]): string {
  return names.toSorted((one, other) => (one < other ? -1 : 1)).join(", ");
}
