import { join } from "node:path";
import { type Clock, type FileSystem, pause } from "@quorate/runtime";
import type { Transport, Unsubscribe } from "@quorate/transport";
import type { ReconfigurableNode } from "../../driver/reconfigurable-log.ts";
import type { BackupOptions, BackupSchedule } from "../backups/backup-schedule.ts";
import { directoryStore, isBucket, openStore, type StoreParts } from "../backups/backup-store.ts";
import { digest, partsOf } from "../entries/position.ts";
import type { Peers } from "../readiness/peers.ts";
import type { Readiness } from "../readiness/readiness.ts";
import type { Replica } from "../replica/replica.ts";
import { DiskBudget } from "./disk-budget.ts";
import { Feed } from "./feed.ts";
import { HistoryCopy } from "./history-copy.ts";
import type { Origin } from "./history-names.ts";
import type { HistoryLimits } from "./history-options.ts";
import { HistoryReader } from "./history-reader.ts";
import { serveShelf, shelfOfMember } from "./member-shelves.ts";
import { OwnFiles } from "./own-files.ts";
import type { RecentRecords } from "./recent-records.ts";
import { HISTORY_DIRECTORY, historyIn, type Shelf } from "./shelf.ts";

interface Parts extends Omit<StoreParts, "signal"> {
  readonly log: ReconfigurableNode<Replica>;
  readonly transport: Transport;
  readonly recent: RecentRecords;
  readonly readiness: Readiness;
  readonly peers: Peers;
  readonly clock: Clock;
  /** That of the node's directory. In a test cluster, `fileSystem` is another. */
  readonly dataFileSystem: FileSystem;
  readonly backups: BackupOptions | undefined;
  readonly schedule: BackupSchedule | undefined;
  readonly catchUp: (timeoutMs: number) => Promise<void>;
}

/** The stored history, as one node sees it. */
export interface HistoryStatus {
  /**
   * The time from which the state can be restored, in milliseconds since 1970. On the leader, it
   * includes the location of the backups. Undefined until a state is stored.
   */
  readonly sinceMs: number | undefined;
  /** Its size on this node's disk. */
  readonly bytes: number;
  /** How far the location of the backups is behind, in milliseconds. Only the leader has it. */
  readonly backupLagMs: number | undefined;
}

/** The log needs room for its entries, and for a new snapshot beside the last one. */
const LOG_RESERVE = { bytes: 256 * 1024 * 1024, states: 3 };
/** A directory of backups needs room for the next one. */
const LOCATION_LIMITS = { maxBytes: Infinity, reserve: { bytes: 0, states: 1 } };
/** Time that a stop gives the location of the backups: for the last calls, and to end its requests. */
const STOP_MS = { upload: 2_000, abort: 500 };
/** A longer lag is reported as a problem. */
const MAX_LAG_MS = 60_000;

/** A node's part in keeping the history: on its disk, beside the backups, and for other members. */
export class StoredHistory {
  readonly feed: Feed;
  readonly #parts: Parts;
  readonly #stopping = new AbortController();
  readonly #budget: DiskBudget;
  readonly #local: HistoryCopy;
  readonly #remote: HistoryCopy | undefined;
  readonly #localShelf: Shelf;
  readonly #remoteShelf: Shelf | undefined;
  readonly #stopServing: Unsubscribe;
  /** By the store ID and the cluster ID, which change only at the start or a restore. */
  readonly #origins = new Map<string, Origin>();
  #running: (Promise<void> | undefined)[] = [];
  #notLeadingAtMs: number;

  constructor({ keepMs, maxBytes }: HistoryLimits, parts: Parts) {
    const { log, peers, dataFileSystem, fileSystem, backups, schedule, clock } = parts;
    const { signal } = this.#stopping;
    const replica = log.machine;
    const origin = (): Origin => this.#origin;
    const shared = { ...parts, replica, keepMs, signal, origin, timeMs: () => peers.timeMs };
    const directory = join(parts.directory, HISTORY_DIRECTORY);
    const files = new OwnFiles(
      directory,
      directoryStore(dataFileSystem, directory),
      dataFileSystem,
    );
    this.#parts = parts;
    this.#notLeadingAtMs = clock.now();
    this.#budget = new DiskBudget(dataFileSystem, directory, { maxBytes, reserve: LOG_RESERVE });
    this.#local = new HistoryCopy({
      ...shared,
      files,
      budget: this.#budget,
      sources: () => this.#memberShelves,
      isActive: () => replica.version > 0 && replica.isConverted && !!log.status().clusterId,
      mayRemove: () => true,
      needsStates: !backups,
      isContinuous: false,
      warningCode: "QUORATE_HISTORY_FAILED",
    });
    this.#localShelf = {
      ...files.shelf,
      list: () => this.#local.flush().then(() => files.shelf.list()),
    };
    if (backups && schedule) {
      const location = historyIn(backups.to);
      const uploads = new OwnFiles(location, openStore(location, { ...parts, signal }), fileSystem);
      this.#remoteShelf = uploads.shelf;
      this.#remote = new HistoryCopy({
        ...shared,
        files: uploads,
        budget: isBucket(location)
          ? undefined
          : new DiskBudget(fileSystem, location, LOCATION_LIMITS),
        sources: () => [this.#localShelf, ...this.#memberShelves],
        isActive: () => this.#isLeader() && schedule.mayDelete !== undefined,
        mayRemove: ({ store, cluster }) =>
          store === origin().store && !!schedule.mayDelete?.(cluster),
        needsStates: true,
        isContinuous: true,
        warningCode: "QUORATE_BACKUP_FAILED",
      });
    }
    this.feed = new Feed({ ...parts, origin, shelves: () => this.#shelves });
    this.#stopServing = serveShelf(parts.transport, this.#localShelf);
    replica.observe({ snapshotting: () => this.#local.flush() });
  }

  start(): void {
    this.#running = [this.#local.run(), this.#remote?.run()];
  }

  /** Lists all shelves, for the history up to now. */
  open(): Promise<HistoryReader> {
    return HistoryReader.open(this.#shelves.at(-1)!, this.#parts.recent.head, this.#origin);
  }

  status(): HistoryStatus {
    const backupLagMs = this.#backupLagMs;
    const copies = backupLagMs === undefined ? [this.#local] : [this.#local, this.#remote!];
    const [first] = copies.flatMap(({ curator }) => curator.firstState ?? []).sort();
    const sinceMs = first === undefined ? undefined : partsOf(first).timeMs;
    return { sinceMs, bytes: this.#budget.usedBytes, backupLagMs };
  }

  explain(): string[] {
    const problems = [...this.#local.explain(), ...(this.#remote?.explain() ?? [])];
    const lagMs = this.#backupLagMs ?? 0;
    if (lagMs < MAX_LAG_MS) return problems;
    return [...problems, `the backups lack the calls of the last ${Math.round(lagMs / 1_000)} s`];
  }

  /** Gives the last calls to the backups. */
  async finishUploads(): Promise<void> {
    if (this.#remote) await pause(this.#parts.clock, STOP_MS.upload, [], this.#remote.flush());
  }

  async stop(): Promise<void> {
    this.#stopServing();
    this.#stopping.abort();
    const [local, remote] = this.#running;
    await local;
    // A mounted directory may hang.
    if (remote) await pause(this.#parts.clock, STOP_MS.abort, [], remote);
  }

  get #origin(): Origin {
    const { log } = this.#parts;
    const { clusterId = "" } = log.status();
    const { storeId = clusterId } = log.machine.lineage;
    return this.#origins.getOrInsertComputed(`${storeId} ${clusterId}`, () => ({
      store: digest(storeId),
      cluster: digest(clusterId),
    }));
  }

  #isLeader(): boolean {
    const isLeader = this.#parts.log.status().role === "leader";
    if (!isLeader) this.#notLeadingAtMs = this.#parts.clock.now();
    return isLeader;
  }

  get #backupLagMs(): number | undefined {
    const { log, clock } = this.#parts;
    if (!this.#remote || !this.#isLeader()) return undefined;
    if (this.#remote.isCurrent || !log.machine.lineage.lastChange) return 0;
    return Math.round(clock.now() - Math.max(this.#remote.currentAtMs, this.#notLeadingAtMs));
  }

  get #memberShelves(): Shelf[] {
    const { transport, peers } = this.#parts;
    const keepers = peers.backupProfiles.flatMap(([member, profile]) =>
      profile.keepsHistory ? member : [],
    );
    return [...keepers, ...peers.silent].map((member) =>
      shelfOfMember(transport, member, this.#stopping.signal),
    );
  }

  get #shelves(): Shelf[][] {
    const members = [this.#localShelf, ...this.#memberShelves];
    return [
      [this.#localShelf],
      members,
      ...(this.#remoteShelf ? [[...members, this.#remoteShelf]] : []),
    ];
  }
}
