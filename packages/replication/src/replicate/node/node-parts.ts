/**
 * Creates the parts of a node, in two steps, so that each part receives only parts that exist. The
 * member needs the replica to start, and all parts that use the log need the member.
 */
import { type Clock, type FileSystem, type Random, systemRandom } from "@quorate/runtime";
import { randomName } from "../../core/random-id.ts";
import type { RunningMember } from "../../member/member.ts";
import type { HistoryLimits } from "../archive/history-options.ts";
import { RecentRecords } from "../archive/recent-records.ts";
import { StoredHistory } from "../archive/stored-history.ts";
import { type BackupOptions, BackupSchedule } from "../backups/backup-schedule.ts";
import { type BackupStore, openStore } from "../backups/backup-store.ts";
import { BatchRouter } from "../calls/batch-router.ts";
import { CallQueue } from "../calls/call-queue.ts";
import { TimerFiring } from "../calls/fire-timers.ts";
import { KeyExpiry } from "../calls/key-expiry.ts";
import type { Program } from "../definition/definition.ts";
import type { ActionHistory } from "../history/action-history.ts";
import { History } from "../history/history.ts";
import { CLIENT_PREFIX } from "../protocol/client-protocol.ts";
import { type BackupProfile, Peers } from "../readiness/peers.ts";
import { Readiness } from "../readiness/readiness.ts";
import { Reads } from "../readiness/reads.ts";
import { StateQuota } from "../readiness/state-quota.ts";
import { Replica } from "../replica/replica.ts";
import { EntryWriter } from "../rounds/entry-writer.ts";
import { Runner } from "../rounds/runner.ts";
import { SlowCalls } from "../rounds/slow-calls.ts";
import { type RunWithin, Watchdog } from "../rounds/watchdog.ts";
import { ClientResults } from "../server/client-results.ts";
import { type ClientLimits, ClientServer } from "../server/client-server.ts";
import { TopicFeed } from "../topics/topic-feed.ts";
import { TopicHub } from "../topics/topic-hub.ts";
import { FirstRestore } from "../transfer/first-restore.ts";
import { StateSender } from "../transfer/state-sender.ts";
import { StateSync } from "../transfer/state-sync.ts";
import { ActionListeners, ChangeListeners } from "./listeners.ts";
import { localSource } from "./local-source.ts";
import { Upkeep } from "./upkeep.ts";

export interface Settings {
  readonly program: Program;
  readonly timeoutMs: number;
  readonly actionTimeoutMs: number;
  readonly runWithin: RunWithin | undefined;
  readonly maxCommandBytes: number;
  readonly quotaBytes: number | undefined;
  /** Undefined if the node serves no clients. */
  readonly clientLimits: ClientLimits | undefined;
  readonly readLocalBeforeReady: boolean;
  readonly snapshotAfterIdleMs: number | undefined;
  readonly directory: string;
  readonly backups: BackupOptions | undefined;
  readonly restoreFrom: string | undefined;
  /** Undefined if the node stores no history. */
  readonly historyLimits: HistoryLimits | undefined;
  readonly build: string;
  readonly clock: Clock;
  readonly isClockShared: boolean;
  readonly random: Random;
  /** For backups. */
  readonly fileSystem: FileSystem;
  readonly dataFileSystem: FileSystem;
}

/** The parts that exist before the member starts, and so see every entry that it replays. */
export interface EarlyParts {
  /** The ID in this node's own batches. */
  readonly caller: string;
  readonly replica: Replica;
  readonly history: ActionHistory;
  /** Undefined if the definition has no events. */
  readonly hub: TopicHub | undefined;
  readonly results: ClientResults;
  /** Undefined without a stored history. */
  readonly recent: RecentRecords | undefined;
  /** Undefined without `backups`. */
  readonly store: BackupStore | undefined;
  /** Undefined without `backups` and `restoreFrom`. */
  readonly firstRestore: FirstRestore | undefined;
  /** Aborts when the node begins to stop, and ends the work of `backups` and `restoreFrom`. */
  readonly stopBackups: AbortController;
}

export interface NodeParts extends EarlyParts {
  readonly member: RunningMember<Replica>;
  readonly peers: Peers;
  readonly readiness: Readiness;
  readonly quota: StateQuota;
  readonly reads: Reads;
  readonly writer: EntryWriter;
  readonly runner: Runner;
  readonly slowCalls: SlowCalls;
  readonly router: BatchRouter;
  readonly calls: CallQueue;
  readonly firing: TimerFiring;
  readonly sender: StateSender;
  readonly sync: StateSync;
  readonly upkeep: Upkeep;
  readonly actionListeners: ActionListeners;
  readonly changeListeners: ChangeListeners;
  readonly topics: TopicFeed | undefined;
  readonly server: ClientServer | undefined;
  readonly backups: BackupSchedule | undefined;
  readonly stored: StoredHistory | undefined;
}

/** Does no I/O. @throws {ReplicationError} `invalid-option`. */
export function createEarlyParts(settings: Settings): EarlyParts {
  const { program, clock, random, clientLimits, backups, restoreFrom } = settings;
  const caller = randomName(random);
  const replica = new Replica(program, caller);
  const history: ActionHistory = new History();
  const hub = program.hasEvents
    ? new TopicHub({ program, clock, index: () => replica.index })
    : undefined;
  const results = new ClientResults();
  replica.observe({
    wantsActions: () => clientLimits !== undefined,
    ran: (round) => history.add(round),
    emitted: (events) => hub?.emitted(events),
    missedEvents: () => hub?.missedEvents(),
    replaced() {
      history.reset(replica.index);
      hub?.missedEvents();
    },
    // The retry of a client's batch may reach any node.
    applied(batch) {
      if (clientLimits && batch.caller.startsWith(CLIENT_PREFIX))
        results.set(batch.caller, batch.sequence, batch.results!);
    },
  });
  const recent = settings.historyLimits && new RecentRecords(replica);
  const stopBackups = new AbortController();
  const storeParts = { ...settings, signal: stopBackups.signal };
  const source = restoreFrom ?? backups?.to;
  const firstRestore =
    source === undefined ? undefined : new FirstRestore(source, !restoreFrom, storeParts);
  const store = backups && openStore(backups.to, storeParts);
  return { caller, replica, history, hub, results, recent, store, firstRestore, stopBackups };
}

export function createNodeParts(
  settings: Settings,
  early: EarlyParts,
  member: RunningMember<Replica>,
): NodeParts {
  const { program, maxCommandBytes, clientLimits: limits, clock, random } = settings;
  const { hub, recent, store, firstRestore, stopBackups } = early;
  const keepsHistory = recent !== undefined;
  const base = { ...settings, ...early, log: member.log, transport: member.memberTransport };
  const backupProfile = (): BackupProfile => ({
    writes: store !== undefined,
    restores: firstRestore !== undefined,
    isDefault: firstRestore?.isDefault,
    newest: firstRestore?.newest,
    reach: firstRestore?.reach,
    keepsHistory: keepsHistory || undefined,
  });
  const quota: StateQuota = new StateQuota({
    ...base,
    address: member.address,
    quotasOfPeers: () => peers.quotas,
  });
  const peers = new Peers({ ...base, backupProfile, ownQuotaBytes: () => quota.ownBytes });
  const readiness = new Readiness({ ...base, peers, explainMember: () => member.explain() });
  const watchdog = new Watchdog(settings);
  const slowCalls = new SlowCalls({ ...base, peers, watchdog });
  const shared = { ...base, peers, readiness, quota, watchdog, slowCalls };

  const reads = new Reads(shared);
  const writer = new EntryWriter(shared);
  const runner = new Runner({ ...shared, writer, isUnpredictable: random === systemRandom });
  const router = new BatchRouter({ ...shared, runner });
  const sizeLimit = { bytes: maxCommandBytes, name: "log.maxCommandBytes" };
  const calls = new CallQueue({ ...shared, router, sizeLimit, version: program.version });
  const firing = new TimerFiring({ ...shared, calls });
  const keyExpiry = new KeyExpiry({ ...shared, calls });
  const sender = new StateSender({ ...shared, keepsHistory });
  const sync = new StateSync({ ...shared, sender, writer });

  const onStopped = (): void => topics?.fail(readiness.unavailable("the node has stopped"));
  const topics: TopicFeed | undefined =
    hub && new TopicFeed(localSource({ ...shared, hub, reads, onStopped }), clock);
  const catchUp = (timeoutMs: number): Promise<void> => reads.latest(() => {}, { timeoutMs });
  const { transport } = member;
  const { signal } = stopBackups;
  const schedule =
    store && new BackupSchedule(settings.backups!, { ...shared, reads, store, signal });
  const stored =
    recent && new StoredHistory(settings.historyLimits!, { ...shared, recent, schedule, catchUp });
  const feed = stored?.feed;
  if (hub) hub.pastRounds = feed?.pastRounds;
  return {
    ...early,
    member,
    peers,
    readiness,
    quota,
    reads,
    writer,
    runner,
    slowCalls,
    router,
    calls,
    firing,
    sender,
    sync,
    upkeep: new Upkeep({ ...shared, sync, runner, timers: firing, keyExpiry }),
    actionListeners: new ActionListeners({ ...shared, feed }),
    changeListeners: new ChangeListeners(shared),
    topics,
    server: limits && new ClientServer({ ...shared, transport, limits, router, feed, catchUp }),
    backups: schedule,
    stored,
  };
}
