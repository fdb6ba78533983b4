import {
  type Clock,
  type FileSystem,
  FileSystemError,
  pause,
  type Random,
  systemRandom,
} from "@quorate/runtime";
import { createFile, emitFailure, Listeners } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import type { NetworkAddress, TlsOptions } from "@quorate/transport/tcp";
import { WAIT_RULES } from "../../call-arguments.ts";
import { randomName } from "../../core/random-id.ts";
import type { MemberHealth, RemoveOptions, RunningMember } from "../../member/member.ts";
import { MEMBER_METRICS } from "../../member/metric-tables.ts";
import type { WaitOptions } from "../../replicated-log.ts";
import { ReplicationError, validate } from "../../replication-error.ts";
import { REPLICATE_METRICS } from "../api/metric-tables.ts";
import type {
  FollowerLag,
  Replicated,
  ReplicatedMetrics,
  ReplicatedStatus,
} from "../api/replicated.ts";
import { readBackup, writeBackup } from "../backups/backup-file.ts";
import { type BackupOptions, BackupSchedule } from "../backups/backup-schedule.ts";
import { openStore, requireS3Client } from "../backups/backup-store.ts";
import { FirstRestore } from "../backups/first-restore.ts";
import { BatchRouter } from "../calls/batch-router.ts";
import { CallQueue } from "../calls/call-queue.ts";
import { TimerFiring } from "../calls/fire-timers.ts";
import type { ActionCalls, Program } from "../definition/definition.ts";
import type { RanBatch } from "../entries/entry.ts";
import { type ActionEvent, defer, type StateChange } from "../history/action-history.ts";
import { ActionListeners, wantsEachAction } from "../history/action-listeners.ts";
import { serveOperators } from "../operator/serve-operators.ts";
import { CLIENT_PREFIX } from "../protocol/client-protocol.ts";
import { copyCall } from "../protocol/pending-calls.ts";
import { type BackupProfile, Peers } from "../readiness/peers.ts";
import { Readiness } from "../readiness/readiness.ts";
import { Reads } from "../readiness/reads.ts";
import { initialState, migrate } from "../replica/migration.ts";
import { Replica } from "../replica/replica.ts";
import { EntryWriter } from "../rounds/entry-writer.ts";
import { Runner } from "../rounds/runner.ts";
import { ClientResults } from "../server/client-results.ts";
import { type ClientLimits, ClientServer } from "../server/client-server.ts";
import { requireOutsideAction, runQuery } from "../state/run-action.ts";
import { createTimerControl, type TimerControl } from "../timers/timer-control.ts";
import type { ScheduledCall } from "../timers/timers.ts";
import { SUBSCRIBERS } from "../topics/subscribe.ts";
import { TopicFeed } from "../topics/topic-feed.ts";
import { TopicHub } from "../topics/topic-hub.ts";
import { StateSender } from "../transfer/state-sender.ts";
import { StateSync } from "../transfer/state-sync.ts";
import { localSource } from "./local-source.ts";
import { Upkeep } from "./upkeep.ts";

interface Settings {
  readonly program: Program;
  readonly timeoutMs: number;
  readonly maxCommandBytes: number;
  /** Undefined if the node serves no clients. */
  readonly clientLimits: ClientLimits | undefined;
  readonly readLocalBeforeReady: boolean;
  readonly snapshotAfterIdleMs: number | undefined;
  readonly directory: string;
  readonly backups: BackupOptions | undefined;
  readonly restoreFrom: string | undefined;
  readonly clock: Clock;
  readonly isClockShared: boolean;
  readonly random: Random;
  readonly fileSystem: FileSystem;
}

/** The parts that exist once the member has started. */
interface Running {
  readonly member: RunningMember<Replica>;
  readonly calls: CallQueue;
  readonly reads: Reads;
  readonly runner: Runner;
  readonly router: BatchRouter;
  readonly peers: Peers;
  readonly sender: StateSender;
  readonly sync: StateSync;
  readonly upkeep: Upkeep;
  readonly firing: TimerFiring;
  readonly server: ClientServer | undefined;
  readonly topics: TopicFeed | undefined;
  readonly backups: BackupSchedule | undefined;
}

type StartMember = (machine: Replica) => Promise<RunningMember<Replica>>;

/** Time for which `stop` and `leave` wait for work in flight. */
const DRAIN_MS = 2_000;
/** Further time for a state that this node is sending, and for the abort of that transfer. */
const TRANSFER_MS = { finish: 5_000, abort: 1_000 };

/** Implements `Replicated` on a member whose state machine is a `Replica`. */
export class ReplicatedNode<State, A, Q> implements Replicated<unknown, A, Q, State> {
  readonly actions: ActionCalls<A>;
  readonly queries: ActionCalls<Q>;
  readonly timers: TimerControl = createTimerControl(
    () => this.#read(() => this.#replica.timers.all()),
    (command, args) => {
      requireOutsideAction(command);
      return this.#running.calls.call(command, args);
    },
  );
  readonly #settings: Settings;
  readonly #caller: string;
  readonly #replica: Replica;
  readonly #readiness: Readiness;
  readonly #changeListeners = new Listeners<[StateChange]>();
  readonly #actionListeners = new ActionListeners({
    index: () => this.#replica.index,
    whenReadable: (callback) => this.#whenReadable(callback),
  });
  /** Undefined if the definition has no events. */
  readonly #hub: TopicHub | undefined;
  readonly #clientResults = new ClientResults();
  readonly #errorListeners = new Listeners<[ReplicationError]>();
  /** Aborts when the node begins to stop, and ends the work of `backups` and `restoreFrom`. */
  readonly #stopBackups = new AbortController();
  readonly #firstRestore: FirstRestore | undefined;
  #running!: Running;
  /** The changes that listeners have yet to receive. While set, `#emitChange` is scheduled. */
  #change: { index: number; readonly actions: Set<string> } | undefined;
  #stopping: Promise<void> | undefined;

  constructor(settings: Settings) {
    const { program, clock, random, clientLimits } = settings;
    this.#settings = settings;
    initialState(program, clock.wallTime()); // Throws if `setUpTimers` does.
    this.#caller = randomName(random);
    const hubParts = {
      clock,
      index: (): number => this.#replica.index,
      clusterId: (): string | undefined => this.#running.member.log.status().clusterId,
    };
    this.#hub = program.hasEvents ? new TopicHub(hubParts) : undefined;
    this.#replica = new Replica(program, {
      caller: this.#caller,
      applying: ({ caller, sequence }) => {
        if (caller === this.#caller) this.#running.calls.applying(sequence);
        // The log is replayed before `#running` is set.
        else this.#running?.server?.traced.applying({ caller, sequence });
      },
      applied: (batch, errors) => {
        if (batch.caller === this.#caller) this.#running.calls.applied(batch, errors);
        else if (clientLimits && batch.caller.startsWith(CLIENT_PREFIX)) this.#storeResults(batch);
      },
      wantsActions: () => clientLimits !== undefined || this.#actionListeners.size > 0,
      ran: (round) => this.#actionListeners.applied(round),
      emitted: (events) => this.#hub?.emitted(events),
      missedEvents: () => this.#hub?.missedEvents(),
      changed: (index, actions) => this.#changed(index, actions),
      replaced: (transferId) => {
        this.#actionListeners.replaced();
        this.#hub?.missedEvents();
        this.#running?.sender.replaced(transferId);
      },
      advanced: () => this.#readiness.notify(),
    });
    const peers = (): Peers => this.#running.peers;
    const explainMember = (): string[] => this.#running.member.explain();
    const { restoreFrom } = settings;
    const { signal } = this.#stopBackups;
    this.#firstRestore =
      restoreFrom === undefined
        ? undefined
        : new FirstRestore(restoreFrom, { ...settings, signal });
    this.#readiness = new Readiness({
      firstRestore: this.#firstRestore,
      program,
      clock,
      replica: this.#replica,
      peers,
      explainMember,
    });
    const callers = [...program.actions.keys()].map((name) => [
      name,
      (...args: unknown[]) => {
        requireOutsideAction(name);
        return this.#running.calls.call(name, args);
      },
    ]);
    this.actions = Object.freeze(Object.fromEntries(callers)) as ActionCalls<A>;
    const readers = [...program.queries].map(([name, query]) => [
      name,
      async (...given: unknown[]) => {
        const [, args] = copyCall(name, given).call;
        return this.read((state) => query(state as object, ...args));
      },
    ]);
    this.queries = Object.freeze(Object.fromEntries(readers)) as ActionCalls<Q>;
  }

  async start(startMember: StartMember): Promise<this> {
    const { program, timeoutMs, maxCommandBytes, clock } = this.#settings;
    const { clientLimits: limits, snapshotAfterIdleMs } = this.#settings;
    const { backups: backupOptions, restoreFrom } = this.#settings;
    const { signal } = this.#stopBackups;
    const store = backupOptions && openStore(backupOptions.to, { ...this.#settings, signal });
    await requireS3Client([backupOptions?.to, restoreFrom]);
    const member = await startMember(this.#replica);
    const { log, memberTransport: transport } = member;
    const readiness = this.#readiness;
    const backupProfile = (): BackupProfile => ({
      writes: store !== undefined,
      restores: restoreFrom !== undefined,
      newest: this.#firstRestore?.newest,
    });
    const peers = new Peers({ ...this.#settings, log, transport, backupProfile });
    const settings = { program, timeoutMs, maxCommandBytes, caller: this.#caller };
    const shared = { ...settings, log, transport, peers, clock, readiness };
    const reads = new Reads(shared);
    const sender = new StateSender(shared);
    const writer = new EntryWriter(shared);
    const isUnpredictable = this.#settings.random === systemRandom;
    const runner = new Runner({ ...shared, writer, isUnpredictable });
    const router = new BatchRouter({ ...shared, runner });
    const calls = new CallQueue({
      ...shared,
      router,
      version: program.version,
      sizeLimit: { bytes: maxCommandBytes, name: "log.maxCommandBytes" },
      replica: this.#replica,
    });
    const sync = new StateSync({ ...shared, sender, writer, firstRestore: this.#firstRestore });
    const timers = new TimerFiring({ ...shared, calls });
    const upkeep = new Upkeep({ ...shared, sync, runner, timers, snapshotAfterIdleMs });
    const hub = this.#hub;
    const onStopped = (): void => topics?.fail(readiness.unavailable("the node has stopped"));
    const topics: TopicFeed | undefined =
      hub && new TopicFeed(localSource({ ...shared, hub, reads, onStopped }), clock);
    if (topics) {
      SUBSCRIBERS.set(this.actions, (...given) => {
        readiness.requireRunning();
        return topics.subscribe(...given);
      });
    }
    const server =
      limits &&
      new ClientServer({
        ...shared,
        transport: member.transport,
        limits,
        router,
        results: this.#clientResults,
        history: this.#actionListeners.history,
        hub,
        catchUp: (readMs) => reads.latest(() => {}, { timeoutMs: readMs }),
      });
    const backupParts = { ...this.#settings, ...shared, reads, signal };
    const backups = store && new BackupSchedule(backupOptions, { ...backupParts, store });
    this.#running = {
      backups,
      member,
      calls,
      reads,
      runner,
      router,
      peers,
      sender,
      sync,
      upkeep,
      server,
      topics,
      firing: timers,
    };
    serveOperators({ ...this.#settings, node: this, member, readiness, reads, sync });
    member.onError((error) => this.#failed(error));
    upkeep.run().catch((cause: unknown) => {
      const code = cause instanceof FileSystemError ? "storage-failed" : "invariant-broken";
      this.#failed(new ReplicationError(code, String(cause), { cause }));
    });
    void backups?.run();
    // Nodes that were upgraded earlier reject calls until they know of this one.
    if (program.version > 1) await peers.poll();
    return this;
  }

  get address(): string {
    return this.#running.member.address;
  }

  async read<Result>(query: (state: State) => Result, options?: WaitOptions): Promise<Result> {
    validate.argument("query", query, is.function);
    return this.#read(() => this.readLocal(query), validate.options("read", options, WAIT_RULES));
  }

  #read<Result>(use: () => Result, options?: WaitOptions): Promise<Result> {
    return this.#readiness.acceptRead(() => this.#running.reads.latest(use, options));
  }

  readLocal<Result>(query: (state: State) => Result): Result {
    validate.argument("query", query, is.function);
    const { isReadable, isUsable } = this.#readiness;
    const mayRead = this.#settings.readLocalBeforeReady ? isUsable : isReadable;
    if (!mayRead) throw this.#readiness.unavailable("cannot read the state");
    const { state, newProperties } = this.#replica;
    return runQuery(
      newProperties ? { ...newProperties, ...state } : state,
      query as (view: object) => Result,
    );
  }

  async ready(options?: WaitOptions): Promise<void> {
    const readiness = this.#readiness;
    const checked = validate.options("ready", options, WAIT_RULES);
    const givesUp = (): boolean => readiness.isHopeless;
    await readiness.acceptRead(() => this.#running.reads.latest(() => {}, checked, givesUp));
  }

  onChange(listener: (event: never) => void, options?: { readonly eachAction: true }): () => void {
    return wantsEachAction(listener, options)
      ? this.#actionListeners.subscribe(listener as (event: ActionEvent) => void)
      : this.#changeListeners.add(listener as (change: StateChange) => void);
  }

  onLeader(listener: (leader: string | undefined) => void): () => void {
    validate.argument("listener", listener, is.function);
    const { log } = this.#running.member;
    let isSubscribed = true;
    // Deferred, so that a listener that throws cannot stop the log.
    const notify = (leader: string | undefined): void =>
      defer(() => isSubscribed && listener(leader));
    const { leader } = log.status();
    if (leader !== undefined) notify(leader);
    const unsubscribe = log.onLeader(notify);
    return () => {
      isSubscribed = false;
      unsubscribe();
    };
  }

  onError(listener: (error: ReplicationError) => void): () => void {
    return this.#errorListeners.add(listener);
  }

  status(): ReplicatedStatus {
    const { member } = this.#running;
    const { role, leader, clusterId, commitIndex, followers } = member.log.status();
    const isReady = this.#readiness.isReadable && leader !== undefined;
    const { version } = this.#replica;
    const lags = Object.entries(followers ?? {}).map(
      ([address, { matchIndex, active }]): [string, FollowerLag] => {
        const lag = matchIndex > 0 ? Math.max(0, commitIndex - matchIndex) : undefined;
        return [address, { lag, isResponsive: active }];
      },
    );
    return {
      clusterId,
      isReady,
      isLeader: role === "leader",
      leader,
      ...member.members(),
      version,
      followers: followers && Object.fromEntries(lags),
    };
  }

  health(): MemberHealth {
    const { isAlive, isCaughtUp } = this.#running.member.health();
    const { isStopped, allowsRollout } = this.#readiness;
    return { isAlive: isAlive && !isStopped, isCaughtUp: isCaughtUp && allowsRollout };
  }

  metrics(): ReplicatedMetrics {
    const { member, calls, runner, peers, server, backups } = this.#running;
    const { isAlive, isCaughtUp } = this.health();
    const ofMember = member.metrics();
    const metrics = {
      ...ofMember,
      ...calls.metrics(),
      calls: calls.metrics().calls + (server?.calls ?? 0),
      ...(backups?.metrics() ?? { backups: 0, failedBackups: 0, backupTimestampMs: 0 }),
      isAlive: Number(isAlive),
      isCaughtUp: Number(isCaughtUp),
      isReady: Number(this.status().isReady),
      problems: this.explain().length,
      stateVersion: this.#replica.version,
      codeVersion: this.#settings.program.version,
      overtakenRounds: runner.overtakenRounds,
      clockSkewMs: peers.clockSkewMs,
      timers: this.#replica.timers.size,
      failedTimers: this.#replica.timers.failed.size,
      droppedTimers: this.#replica.timers.failed.dropped,
      clients: server?.clients ?? 0,
    };
    return describeMetrics(metrics, (writer) => {
      writer.include(ofMember);
      writer.table("quorate_node", MEMBER_METRICS, metrics);
      const call = calls.durations.snapshot();
      writer.table("quorate_replicate", REPLICATE_METRICS, { ...metrics, call });
    });
  }

  explain(): string[] {
    return [
      ...this.#readiness.explain(),
      ...this.#running.peers.explain(),
      ...this.#replica.timers.explain(),
      ...(this.#running.backups?.explain() ?? []),
    ];
  }

  async leave(options?: WaitOptions): Promise<void> {
    await this.#drain();
    await this.#running.member.leave(options);
    await this.stop();
  }

  async remove(address: NetworkAddress, options?: RemoveOptions): Promise<void> {
    await this.#readiness.track(this.#running.member.remove(address, options));
  }

  async promote(address: NetworkAddress, options?: WaitOptions): Promise<void> {
    await this.#readiness.accept(() => this.#running.member.promote(address, options));
  }

  async transferLeadership(to?: NetworkAddress, options?: WaitOptions): Promise<void> {
    await this.#readiness.accept(() => this.#running.member.transferLeadership(to, options));
  }

  async backup(path: string): Promise<void> {
    validate.argument("path", path, is.nonEmptyString);
    await this.#readiness.accept(() => this.#backup(path));
  }

  async #backup(path: string): Promise<void> {
    const { fileSystem, random } = this.#settings;
    const contents = await this.#running.reads.latest(() => this.#replica.freeze());
    const { timeMs } = this.#running.peers;
    try {
      await createFile(fileSystem, path, (file) => writeBackup(file, contents, timeMs), random);
    } finally {
      contents.release();
    }
  }

  async restore(path: string): Promise<void> {
    validate.argument("path", path, is.nonEmptyString);
    await this.#readiness.accept(() => this.#restore(path));
  }

  async #restore(path: string): Promise<void> {
    const { program, fileSystem, clock, timeoutMs } = this.#settings;
    const stored = await readBackup(fileSystem, path);
    const backup = await migrate(program, stored, this.#running.peers.timeMs, clock);
    await this.#running.sync.restore(backup, clock.now() + timeoutMs);
  }

  async repair(): Promise<void> {
    const { clock, timeoutMs } = this.#settings;
    await this.#readiness.accept(() => this.#running.sync.repair(clock.now() + timeoutMs));
  }

  /** Proposes a due timer without waiting for the background loop. Only a test cluster calls it. */
  fireTimer(timer: ScheduledCall): Promise<void> {
    return this.#running.firing.fire(timer);
  }

  reloadTls(tls: TlsOptions): void {
    this.#running.member.reloadTls(tls);
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    const { member, calls, peers, router, upkeep, server, topics } = this.#running;
    this.#readiness.beginStop();
    this.#stopBackups.abort();
    this.#hub?.wakeAll();
    const isDrained = await this.#drain();
    await this.#closeTransfer();
    this.#readiness.stop(
      isDrained ? undefined : new Error(`stop() waits at most ${DRAIN_MS} ms for pending calls`),
    );
    topics?.stop();
    this.#hub?.close();
    await upkeep.snapshot();
    server?.stop();
    router.stop();
    peers.stop();
    await member.stop();
    await calls.drained;
  }

  /** An unfinished transfer would suspend the calls of the other nodes. */
  async #closeTransfer(): Promise<void> {
    const { clock, timeoutMs } = this.#settings;
    const { member, sender } = this.#running;
    if (this.#readiness.isStopped || member.log.status().leader === undefined) return;
    const finishMs = Math.min(timeoutMs / 2, TRANSFER_MS.finish);
    const closed = Promise.allSettled([sender.close(clock.now() + finishMs)]);
    await pause(clock, finishMs + TRANSFER_MS.abort, [], closed);
  }

  /** Resolves to false if the time ran out. */
  async #drain(): Promise<boolean> {
    const { clock } = this.#settings;
    const { calls, sender, runner, server } = this.#running;
    const deadlineMs = clock.now() + DRAIN_MS;
    const readiness = this.#readiness;
    await pause(clock, DRAIN_MS, [], readiness.track(calls.drained));
    const isIdle = (): boolean =>
      !readiness.isDraining && !sender.isSending && (server?.isIdle ?? true);
    await readiness.until(() => isIdle() && runner.isIdle, deadlineMs);
    return isIdle();
  }

  #failed(error: ReplicationError): void {
    this.#readiness.stop(error);
    this.#running.topics?.fail(error);
    if (this.#errorListeners.size === 0)
      emitFailure("QUORATE_NODE_FAILED", error.message, { node: this.address, err: error });
    else defer(() => this.#errorListeners.emit(error));
    this.stop().catch(() => {}); // The failure that caused this has been reported.
  }

  /** Stores the results of a client's batch, because its retry may reach any node. */
  #storeResults({ caller, sequence, results }: RanBatch): void {
    this.#running?.server?.traced.applied({ caller, sequence });
    this.#clientResults.set(caller, sequence, results!);
  }

  /** Listeners run after `apply` has returned, so one that throws cannot stop the log. */
  #changed(index: number, actions: readonly string[]): void {
    if (this.#changeListeners.size === 0) return;
    if (!this.#change) this.#whenReadable(() => this.#emitChange());
    this.#change ??= { index, actions: new Set() };
    this.#change.index = index;
    for (const action of actions) this.#change.actions.add(action);
  }

  #emitChange(): void {
    const { index, actions } = this.#change!;
    this.#change = undefined;
    this.#changeListeners.emit({ index, actions: [...actions] });
  }

  /** Calls `callback` asynchronously once the state is readable, unless the node stops first. */
  #whenReadable(callback: () => void): void {
    const readiness = this.#readiness;
    const run = (): void => {
      if (readiness.isReadable) callback();
      else if (!readiness.isStopped) this.#whenReadable(callback);
    };
    void readiness.until(() => readiness.isReadable, Infinity).then(() => defer(run));
  }
}
