import { FileSystemError, pause } from "@quorate/runtime";
import { createFile, emitNodeFailure, Listeners } from "@quorate/runtime/internal";
import { is } from "@quorate/runtime/options/internal";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import type { NetworkAddress, TlsOptions } from "@quorate/transport/tcp";
import { WAIT_RULES } from "../../call-arguments.ts";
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
import { requireS3Client } from "../backups/backup-store.ts";
import type { ActionCalls } from "../definition/definition.ts";
import { type ActionEvent, defer, type StateChange } from "../history/action-history.ts";
import { serveOperators } from "../operator/serve-operators.ts";
import { type Changes, type ChangesOptions, followChanges } from "../protocol/follow-changes.ts";
import { KEY_BINDERS } from "../protocol/idempotency-key.ts";
import { copyCall } from "../protocol/pending-calls.ts";
import type { Readiness } from "../readiness/readiness.ts";
import { initialState, migrate } from "../replica/migration.ts";
import { addInitialValues, missingPaths } from "../replica/nested-properties.ts";
import type { Replica } from "../replica/replica.ts";
import { requireOutsideAction, runQuery } from "../state/run-action.ts";
import { createTimerControl, type TimerControl } from "../timers/timer-control.ts";
import type { ScheduledCall } from "../timers/timers.ts";
import { SUBSCRIBERS } from "../topics/subscribe.ts";
import { wantsEachAction } from "./listeners.ts";
import { localChanges } from "./local-changes.ts";
import { createEarlyParts, createNodeParts, type NodeParts, type Settings } from "./node-parts.ts";

type StartMember = (machine: Replica) => Promise<RunningMember<Replica>>;

/** Time for which `stop` and `leave` wait for work in flight. */
const DRAIN_MS = 2_000;
/** Further time for a state that this node is sending, and for the abort of that transfer. */
const TRANSFER_MS = { finish: 5_000, abort: 1_000 };

/** Implements `Replicated` on a member whose state machine is a `Replica`. */
export class ReplicatedNode<State, A, Q> implements Replicated<unknown, A, Q, State> {
  readonly actions: ActionCalls<A>;
  readonly queries: ActionCalls<Q>;
  readonly timers: TimerControl;
  readonly #settings: Settings;
  readonly #parts: NodeParts;
  readonly #replica: Replica;
  readonly #readiness: Readiness;
  readonly #errorListeners = new Listeners<[ReplicationError]>();
  #stopping: Promise<void> | undefined;

  static async start<State, A, Q>(
    settings: Settings,
    startMember: StartMember,
  ): Promise<ReplicatedNode<State, A, Q>> {
    const { program, clock, backups, restoreFrom } = settings;
    initialState(program, clock.wallTime()); // Throws if `setUpTimers` does.
    const early = createEarlyParts(settings);
    await requireS3Client([backups?.to, restoreFrom]);
    const parts = createNodeParts(settings, early, await startMember(early.replica));
    const node = new ReplicatedNode<State, A, Q>(settings, parts);
    node.#run();
    // Nodes that were upgraded earlier reject calls until they know of this one.
    if (program.version > 1) await parts.peers.poll();
    return node;
  }

  private constructor(settings: Settings, parts: NodeParts) {
    const { program } = settings;
    const { replica, readiness, calls, topics } = parts;
    this.#settings = settings;
    this.#parts = parts;
    this.#replica = replica;
    this.#readiness = readiness;
    const call = (name: string, args: unknown[], key?: string): Promise<unknown> => {
      requireOutsideAction(name);
      return calls.call(name, args, key);
    };
    const actionsWith = (key?: string): object => {
      const callers = [...program.actions.keys()].map((name) => [
        name,
        (...args: unknown[]) => call(name, args, key),
      ]);
      return Object.freeze(Object.fromEntries(callers)) as object;
    };
    this.actions = actionsWith() as ActionCalls<A>;
    KEY_BINDERS.set(this.actions, actionsWith);
    const readers = [...program.queries].map(([name, query]) => [
      name,
      async (...given: unknown[]) => {
        const [, args] = copyCall(name, given).call;
        return this.read((state) => query(state as object, ...args));
      },
    ]);
    this.queries = Object.freeze(Object.fromEntries(readers)) as ActionCalls<Q>;
    this.timers = createTimerControl(() => this.#read(() => replica.timers.all()), call);
    if (topics) {
      SUBSCRIBERS.set(this.actions, (...given) => {
        readiness.requireRunning();
        return topics.subscribe(...given);
      });
    }
  }

  /** Starts the work that no call of the application drives. */
  #run(): void {
    const { member, upkeep, backups, stored } = this.#parts;
    serveOperators({ ...this.#settings, ...this.#parts, node: this });
    member.onError((error) => this.#failed(error));
    upkeep.run().catch((cause: unknown) => {
      const code = cause instanceof FileSystemError ? "storage-failed" : "invariant-broken";
      this.#failed(new ReplicationError(code, String(cause), { cause }));
    });
    void backups?.run();
    stored?.start();
  }

  get address(): string {
    return this.#parts.member.address;
  }

  async read<Result>(query: (state: State) => Result, options?: WaitOptions): Promise<Result> {
    validate.argument("query", query, is.function);
    return this.#read(() => this.readLocal(query), validate.options("read", options, WAIT_RULES));
  }

  #read<Result>(use: () => Result, options?: WaitOptions): Promise<Result> {
    return this.#readiness.acceptRead(() => this.#parts.reads.latest(use, options));
  }

  readLocal<Result>(query: (state: State) => Result): Result {
    validate.argument("query", query, is.function);
    if (!this.#mayReadLocally) throw this.#readiness.unavailable("cannot read the state");
    const { program } = this.#settings;
    const { state, shape, mustDeclare, newProperties } = this.#replica;
    const added = mustDeclare && shape ? missingPaths(program, state, shape) : [];
    return runQuery(newProperties ? { ...newProperties, ...state } : state, (view) => {
      // A query's changes are discarded.
      addInitialValues(program, view, added);
      return query(view as State);
    });
  }

  get #mayReadLocally(): boolean {
    const { readLocalBeforeReady, program } = this.#settings;
    if (!readLocalBeforeReady) return this.#readiness.isReadable;
    const { version, doubt } = this.#replica;
    return version === program.version && doubt === undefined && !this.#readiness.isStopped;
  }

  async ready(options?: WaitOptions): Promise<void> {
    const readiness = this.#readiness;
    const checked = validate.options("ready", options, WAIT_RULES);
    const givesUp = (): boolean => readiness.isHopeless;
    await readiness.acceptRead(() => this.#parts.reads.latest(() => {}, checked, givesUp));
  }

  onChange(listener: (event: never) => void, options?: { readonly eachAction: true }): () => void {
    return wantsEachAction(listener, options)
      ? this.#parts.actionListeners.subscribe(listener as (event: ActionEvent) => void)
      : this.#parts.changeListeners.subscribe(listener as (change: StateChange) => void);
  }

  changes(options?: ChangesOptions): Changes<never> {
    const { member, stored, readiness } = this.#parts;
    const source = localChanges({
      ...this.#settings,
      log: member.log,
      feed: stored?.feed,
      readiness,
    });
    return followChanges(source, options) as Changes<never>;
  }

  onLeader(listener: (leader: string | undefined) => void): () => void {
    validate.argument("listener", listener, is.function);
    const { log } = this.#parts.member;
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
    const { member } = this.#parts;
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
      build: this.#settings.build,
      history: this.#parts.stored?.status(),
      stateBytes: this.#parts.quota.usedBytes,
      quotaBytes: this.#parts.quota.lowest.bytes,
      followers: followers && Object.fromEntries(lags),
    };
  }

  health(): MemberHealth {
    const { isAlive, isCaughtUp } = this.#parts.member.health();
    const { isStopped, allowsRollout } = this.#readiness;
    return { isAlive: isAlive && !isStopped, isCaughtUp: isCaughtUp && allowsRollout };
  }

  metrics(): ReplicatedMetrics {
    const { member, calls, runner, peers, server, backups } = this.#parts;
    const { isAlive, isCaughtUp } = this.health();
    const ofMember = member.metrics();
    const { isReady, history } = this.status();
    const metrics = {
      ...ofMember,
      ...calls.metrics(),
      calls: calls.metrics().calls + (server?.calls ?? 0),
      ...(backups?.metrics() ?? { backups: 0, failedBackups: 0, backupTimestampMs: 0 }),
      isAlive: Number(isAlive),
      isCaughtUp: Number(isCaughtUp),
      isReady: Number(isReady),
      problems: this.explain().length,
      stateVersion: this.#replica.version,
      stateBytes: this.#parts.quota.usedBytes,
      quotaBytes: this.#parts.quota.lowest.bytes,
      codeVersion: this.#settings.program.version,
      overtakenRounds: runner.overtakenRounds,
      clockSkewMs: peers.clockSkewMs,
      timers: this.#replica.timers.size,
      failedTimers: this.#replica.timers.failed.size,
      idempotencyKeys: this.#replica.keys.size,
      clients: server?.clients ?? 0,
      historyBytes: history?.bytes ?? 0,
      backupLagMs: history ? (history.backupLagMs ?? 0) : (backups?.lagMs ?? 0),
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
      ...this.#parts.peers.explain(),
      ...this.#parts.quota.explain(),
      ...this.#parts.slowCalls.explain(),
      ...this.#replica.timers.explain(),
      ...(this.#parts.backups?.explain() ?? []),
      ...(this.#parts.stored?.explain() ?? []),
    ];
  }

  async leave(options?: WaitOptions): Promise<void> {
    await this.#drain();
    await this.#parts.member.leave(options);
    await this.stop();
  }

  async remove(address: NetworkAddress, options?: RemoveOptions): Promise<void> {
    await this.#readiness.track(this.#parts.member.remove(address, options));
  }

  async promote(address: NetworkAddress, options?: WaitOptions): Promise<void> {
    await this.#readiness.accept(() => this.#parts.member.promote(address, options));
  }

  async transferLeadership(to?: NetworkAddress, options?: WaitOptions): Promise<void> {
    await this.#readiness.accept(() => this.#parts.member.transferLeadership(to, options));
  }

  async backup(path: string): Promise<void> {
    validate.argument("path", path, is.nonEmptyString);
    await this.#readiness.accept(() => this.#backup(path));
  }

  async #backup(path: string): Promise<void> {
    const { fileSystem, random } = this.#settings;
    const contents = await this.#parts.reads.stored(() => this.#replica.freeze());
    const { timeMs } = this.#parts.peers;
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
    const backup = await migrate(program, stored, this.#parts.peers.timeMs, clock);
    await this.#parts.sync.restore(backup, clock.now() + timeoutMs);
  }

  async repair(): Promise<void> {
    const { clock, timeoutMs } = this.#settings;
    await this.#readiness.accept(() => this.#parts.sync.repair(clock.now() + timeoutMs));
  }

  /** Proposes a due timer without waiting for the background loop. Only a test cluster calls it. */
  fireTimer(timer: ScheduledCall): Promise<void> {
    return this.#parts.firing.fire(timer);
  }

  reloadTls(tls: TlsOptions): void {
    this.#parts.member.reloadTls(tls);
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop();
    return this.#stopping;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #stop(): Promise<void> {
    const { member, calls, peers, router, upkeep, server, topics, hub, stored } = this.#parts;
    this.#readiness.beginStop();
    this.#parts.stopBackups.abort();
    hub?.wakeAll();
    const isDrained = await this.#drain();
    await this.#closeTransfer();
    this.#readiness.stop(
      isDrained ? undefined : new Error(`stop() waits at most ${DRAIN_MS} ms for pending calls`),
    );
    topics?.stop();
    hub?.close();
    if (stored) await stored.finishUploads();
    await upkeep.snapshot();
    if (stored) await stored.stop();
    server?.stop();
    router.stop();
    peers.stop();
    this.#parts.quota.stop();
    await member.stop();
    await calls.drained;
  }

  /** An unfinished transfer would suspend the calls of the other nodes. */
  async #closeTransfer(): Promise<void> {
    const { clock, timeoutMs } = this.#settings;
    const { member, sender } = this.#parts;
    if (this.#readiness.isStopped || member.log.status().leader === undefined) return;
    const finishMs = Math.min(timeoutMs / 2, TRANSFER_MS.finish);
    const closed = Promise.allSettled([sender.close(clock.now() + finishMs)]);
    await pause(clock, finishMs + TRANSFER_MS.abort, [], closed);
  }

  /** Resolves to false if the time ran out. */
  async #drain(): Promise<boolean> {
    const { clock } = this.#settings;
    const { calls, sender, runner, server } = this.#parts;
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
    this.#parts.topics?.fail(error);
    if (this.#errorListeners.size === 0)
      emitNodeFailure(error.message, { node: this.address, err: error });
    else defer(() => this.#errorListeners.emit(error));
    this.stop().catch(() => {}); // The failure that caused this has been reported.
  }
}
