import { NO_OPTIONS } from "../call-arguments.ts";
import { Listeners } from "@quorate/runtime/internal";
import type { Random } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { LOG_START, type LogPosition } from "../core/entry.ts";
import { eraOf } from "../core/era.ts";
import { formatClusterId } from "../core/random-id.ts";
import { LogClock } from "../log-clock.ts";
import type { Outcome } from "../outcome.ts";
import type {
  OpenSessionOptions,
  ProposeOptions,
  ReadOptions,
  ReadResult,
  ReplicationStatus,
} from "../replicated-log.ts";
import { ReplicationError, validate } from "../replication-error.ts";
import { SessionedStateMachine } from "../sessioned-state-machine.ts";
import type { StateMachine } from "../state-machine.ts";
import { type Admission, prepareAdmission } from "../identity/admission.ts";
import { NO_STORAGE_ID } from "../identity/core/admission-rules.ts";
import { IdentityRecord } from "../identity/identity-record.ts";
import type { Algorithm, DriverDependencies } from "./algorithm.ts";
import { readWhenFresh } from "./read/caller-read.ts";
import { type Channels, channelsOf } from "./channels.ts";
import { memberViewOf } from "../identity/cluster-gate.ts";
import type { ConsensusCore, EntriesToRead, Ready, Standing } from "./consensus-core.ts";
import { Counters } from "./counters.ts";
import type { ConsensusNode, NodeMetrics } from "./consensus-node.ts";
import { withDirectoryAdvice } from "./directory-advice.ts";
import { failureOf, warnOfFailure } from "./failure.ts";
import { FirstElection } from "./first-election.ts";
import { LeaderWatch } from "./leader-watch.ts";
import { transferLeadership } from "./leadership-transfer.ts";
import { warnOfLosses } from "./lost-entries.ts";
import type { ValidatedNodeOptions } from "./node-options.ts";
import { Proposals } from "./write/proposals.ts";
import { Proposer } from "./write/proposer.ts";
import { type Protocols, protocolsOf } from "./protocols.ts";
import { ReadLease } from "./read/read-lease.ts";
import { assemble, type Running } from "./running.ts";
import { SharedTicker } from "./shared-ticker.ts";
import { prepareRestore } from "./snapshot/snapshot-keeper.ts";
import type { OpenSnapshot } from "./snapshot/snapshot-store.ts";
import { StallDetector } from "./stalls.ts";
import { originOfState, type StateOrigin } from "./state-origin.ts";
import { Ticking } from "./ticking.ts";
import { LOG_METRICS, POSITION_METRICS } from "./metric-tables.ts";

/**
 * A cluster member for any consensus algorithm. It connects the algorithm's core to the callers,
 * the state machine, the disk and the network.
 */
export class DrivenLog<
  S extends StateMachine,
  Recovered,
  Message,
  Write,
  Proof,
  Core extends ConsensusCore<Message, Write, Proof>,
  Status extends ReplicationStatus,
> implements ConsensusNode<S, Status> {
  readonly #options: ValidatedNodeOptions;
  readonly #dependencies: DriverDependencies<S, Recovered, Write, Proof>;
  readonly #algorithm: Algorithm<Recovered, Core, Message, Status>;
  readonly #protocols: Protocols;
  readonly #channels: Channels;
  readonly #machine: SessionedStateMachine<S>;
  readonly #logClock: LogClock;
  readonly #proposals = new Proposals();
  readonly #proposer: Proposer;
  readonly #leaderWatch = new LeaderWatch();
  readonly #lease: ReadLease | undefined;
  readonly #counters = new Counters();
  readonly #stalls = new StallDetector();
  readonly #failureListeners = new Listeners<[error: ReplicationError]>();
  /** Generates storage, cluster and session IDs. */
  readonly #idRandom: Random;
  /** Undefined until the storage is loaded, and if it cannot record IDs. */
  #identity: IdentityRecord | undefined;
  #running: Running<Message, Write, Proof, Core> | undefined;
  /** Whether the state machine has been restored from the snapshot found at startup. */
  #isRestored = false;
  /**
   * Whether to keep running on meeting a rival: a separately recovered survivor of this cluster.
   */
  #toleratesRivals = false;
  #trustsBlankMajority = false;
  #failure: ReplicationError | undefined;
  #starting: Promise<void> | undefined;
  /** Set as soon as the node starts to stop or fails. Settles when it has shut down. */
  #ended: Promise<void> | undefined;
  #ticking: Ticking | undefined;
  #firstElection: FirstElection | undefined;
  /**
   * While it returns true, this node proposes no cluster ID. Tests and simulations set it, to
   * produce the data of releases that had none.
   *
   * @internal
   */
  withholdsClusterId?: () => boolean;
  /** Caches the formatted ID, because servers call `status` for every request. */
  #clusterId: { readonly term: number; readonly text: string } | undefined;

  constructor(
    options: ValidatedNodeOptions,
    dependencies: DriverDependencies<S, Recovered, Write, Proof>,
    algorithm: Algorithm<Recovered, Core, Message, Status>,
  ) {
    this.#options = options;
    this.#dependencies = dependencies;
    this.#algorithm = algorithm;
    this.#protocols = protocolsOf(algorithm.name, options.group);
    this.#channels = channelsOf(algorithm.name);
    this.#machine = new SessionedStateMachine(dependencies.machine, options.sessions);
    this.#logClock = new LogClock(dependencies.clock);
    this.#lease = algorithm.hasLeases ? new ReadLease(dependencies.clock) : undefined;
    // `fork` with a fixed label would repeat the same IDs when a wiped node restarts in this process.
    const { random, transport } = dependencies;
    this.#idRandom = random.fork(`ids/${transport.nodeId}/${random.next()}`);
    this.#proposer = new Proposer({
      running: () => this.#serving,
      nodeId: transport.nodeId,
      options,
      machine: this.#machine,
      proposals: this.#proposals,
      counters: this.#counters,
      clock: dependencies.clock,
      logClock: this.#logClock,
      random: this.#idRandom,
    });
  }

  start(): Promise<void> {
    this.#starting ??= outsideTraces(() => this.#start());
    return this.#starting;
  }

  /** @internal */
  storageIdOf(node: string): number | undefined {
    // A peer whose new ID the configuration pins does not announce it, so its record is outdated.
    const core = node === this.#dependencies.transport.nodeId ? undefined : this.#running?.core;
    const pinned = core && this.#algorithm.pinnedStorageId?.(core, node);
    const recorded = this.#identity?.peer(node).storageId;
    return [pinned, recorded].find((id) => id !== undefined && id !== NO_STORAGE_ID);
  }

  /** @internal */
  hasStoredTerm(): boolean {
    return this.#running?.hasStoredTerm() ?? false;
  }

  /** @internal */
  hasUncommittedConfiguration(): boolean {
    const position = this.#running && this.#algorithm.configuredAt?.(this.#running.core);
    return position !== undefined && position.index > this.status().commitIndex;
  }

  /** @internal */
  tolerateRivals(): void {
    this.#toleratesRivals = true;
  }

  /** @internal */
  trustBlankMajority(): void {
    this.#trustsBlankMajority = true;
  }

  stop(): Promise<void> {
    // A leader hands over first. The flush sends its messages before `#end` stops the engine.
    if (!this.#ended && this.input((core) => core.handOver?.(undefined, true))) {
      this.#proposals.settleAll("stopped");
      this.#running!.engine.flush();
    }
    this.#ended ??= this.#end();
    return this.#ended;
  }

  /** Same as `ReconfigurableNode.transferLeadership`. */
  async transferLeadership(to?: string): Promise<string> {
    return transferLeadership(to, {
      engine: this.#requireRunning().engine,
      lease: this.#lease,
      leaderWatch: this.#leaderWatch,
      clock: this.#dependencies.clock,
      electionTimeoutMs: this.#options.electionTimeoutMs,
    });
  }

  async takeSnapshot(): Promise<void> {
    return this.#requireRunning().snapshots.takeNow();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  propose(command: Uint8Array, options: ProposeOptions = NO_OPTIONS): Promise<Outcome> {
    return this.#proposer.propose(command, options);
  }

  openSession(options: OpenSessionOptions = {}): Promise<Outcome<number>> {
    return this.#proposer.openSession(options);
  }

  read<A>(query: (state: S) => A, options: ReadOptions = {}): Promise<ReadResult<A>> {
    const { clock } = this.#dependencies;
    const running = () => this.#requireRunning();
    const state = this.#machine.machine;
    return readWhenFresh(query, state, options, { running, clock });
  }

  get machine(): S {
    return this.#machine.machine;
  }

  /** @internal */
  get isEncrypted(): boolean {
    return this.#dependencies.storage.snapshots.isEncrypted;
  }

  status(): Status {
    const running = this.#ended || this.#failure ? undefined : this.#running;
    if (!running) return this.#algorithm.stoppedStatus();
    const status = this.#algorithm.status(running.core, running.applier.last.index);
    const { id } = running.gate;
    // A joining node learns the ID just before the term, which determines the era.
    if (id === undefined || status.term === 0) return status;
    if (this.#clusterId?.term !== status.term) {
      this.#clusterId = { term: status.term, text: formatClusterId(id, status.term) };
    }
    return Object.assign(status, { clusterId: this.#clusterId.text });
  }

  explain(): string[] {
    if (this.#failure) return [`the node has stopped: ${this.#failure.message}`];
    if (!this.#running || this.#ended) return ["the node is not running"];
    const { core, applier, admission, snapshots, gate, reads } = this.#running;
    if (admission?.isOpen === false) return admission.explain();
    const status = this.status();
    const nowMs = this.#dependencies.clock.now();
    const stalls = this.#stalls.sample(status, nowMs);
    const standing = { status, stalls, isRestoring: applier.isRestoring };
    return [
      ...gate.explain(),
      ...this.#algorithm.explain(core, standing),
      ...reads.explain(status.leader, nowMs),
      ...snapshots.explain(),
    ];
  }

  metrics(): NodeMetrics {
    const metrics = {
      ...this.#counters.snapshot(),
      waitingProposals: this.#proposals.size,
      waitingReads: this.#running?.reads.size ?? 0,
    };
    return describeMetrics(metrics, (writer) => {
      const diskWrite = this.#counters.diskWrites.snapshot();
      writer.table("quorate_log", LOG_METRICS, { ...metrics, diskWrite });
      const status = this.status();
      const isLeader = status.role === "leader";
      const snapshotIndex = this.#running?.core.server.snapshot.index ?? 0;
      writer.table("quorate_log", POSITION_METRICS, { ...status, isLeader, snapshotIndex });
    });
  }

  onLeader(listener: (leader: string | undefined, term: number) => void): () => void {
    validate.argument("listener", listener, is.function);
    return this.#leaderWatch.onLeader(listener);
  }

  onFailure(listener: (error: ReplicationError) => void): () => void {
    validate.argument("listener", listener, is.function);
    return this.#failureListeners.add(listener);
  }

  /** Same as `RaftNode.admitWithoutData`. */
  async admitWithoutData(node: string): Promise<void> {
    validate.argument("node", node, is.nonEmptyString);
    this.#requireRunning();
    await this.#identity?.dropStorageId(node);
  }

  /**
   * Passes an input to the core. Does nothing and returns `undefined` if the node is not running.
   */
  protected input<T>(give: (core: Core) => T): T | undefined {
    const running = this.#ended || this.#failure ? undefined : this.#running;
    return running?.engine.input(() => give(running.core));
  }

  /** Call it when a membership change ends, after which the core may drop its new voters. */
  protected recordNewcomers(): void {
    this.#running?.newcomers.update();
  }

  /** Called after each round of the core's output has been dispatched. */
  protected carriedOut(_core: Core): void {}

  /** Called when the node stops serving requests. */
  protected ended(): void {}

  /** Called when `peer` turns out to belong to another cluster. */
  protected foundForeign(_peer: string): void {}

  async #start(): Promise<void> {
    const { storage, transport, machine } = this.#dependencies;
    this.#requireWanted();
    const refusal = machine.durable?.encryptionRefusal;
    if (refusal && storage.snapshots.isEncrypted) {
      throw new ReplicationError("invalid-option", refusal);
    }
    /** Stays open until it is passed to the state machine. */
    let toRestore: OpenSnapshot | undefined;
    try {
      const recovered = await storage.load();
      this.#identity =
        storage.storageIds && new IdentityRecord(storage.storageIds, transport.nodeId);
      const storedLog = this.#algorithm.logOf?.(recovered);
      toRestore = await prepareRestore(storage.snapshots, this.#machine, storedLog);
      // A restore replaces the state, wherever it came from.
      const stateOrigin = toRestore ? "own" : this.#originOfState(recovered);
      const startAdmission = await this.#prepareAdmission(recovered);
      this.#machine.claimFor(this.#identity?.storageId);
      this.#requireWanted();
      this.#running = this.#assemble(recovered, startAdmission, stateOrigin);
      this.#running.admission?.configurationLoaded();
      this.#startTicking(this.#running);
      // The node votes and stores entries during the restore. After a full outage, a group then
      // waits only for its leader's restore.
      const snapshot = toRestore;
      toRestore = undefined;
      if (snapshot) await this.#running.snapshots.restoreFirst(snapshot);
      this.#requireWanted();
      this.#isRestored = true;
    } catch (error) {
      await toRestore?.close();
      await (this.#running ? (this.#ended ??= this.#end()) : storage.close()).catch(() => {});
      throw this.#withAdvice(error);
    }
  }

  #originOfState(recovered: Recovered): StateOrigin {
    const { firstStart } = this.#algorithm;
    const identity = this.#identity;
    if (!firstStart || !identity) return "own";
    const { voters, termOf, isTold = () => true } = firstStart;
    const { nodeId } = this.#dependencies.transport;
    const isAlone = isTold(recovered) && voters.every((voter) => voter === nodeId);
    return originOfState(this.#machine, { identity, term: termOf(recovered), isAlone });
  }

  #withAdvice<E>(error: E): E | ReplicationError {
    const { storage, machine } = this.#dependencies;
    return withDirectoryAdvice(error, storage.dataLocation ?? "its data directory", machine);
  }

  async #prepareAdmission(recovered: Recovered): Promise<(() => Admission) | undefined> {
    const { firstStart, withoutVote, votersOf, configuredAt } = this.#algorithm;
    if (!firstStart) return undefined;
    const { transport } = this.#dependencies;
    const storedId = this.#storedClusterId(recovered);
    return prepareAdmission(firstStart, recovered, {
      record: this.#identity,
      transport,
      protocol: this.#protocols.admission,
      voters: () => (this.#running && votersOf?.(this.#running.core)) ?? firstStart.voters,
      configuredAt: () => this.#running && configuredAt?.(this.#running.core),
      random: this.#idRandom,
      timeoutMs: this.#options.electionTimeoutMs,
      trustsBlankMajority: this.#trustsBlankMajority,
      term: () => this.#running?.core.server.term ?? 0,
      clusterId: () => this.#running?.gate.id ?? storedId,
      isToleratedRival: (peer) => {
        const { term, voters } = this.status();
        return this.#toleratesRivals && eraOf(term) > 0 && !voters.includes(peer);
      },
      withoutVote: withoutVote && (() => this.input(withoutVote)),
      failed: (error) => this.#fail("storage-failed", error),
      // A quiescent leader must send a heartbeat before the node that has started campaigns.
      announced: () => this.input((core) => core.wake?.()),
      appeared: () => this.#firstElection?.schedule(),
    });
  }

  /** A blank node is not bound to the cluster that contacted it before. */
  #storedClusterId(recovered: Recovered): number | undefined {
    if (this.#algorithm.firstStart?.isBlank(recovered)) return undefined;
    return this.#identity?.clusterId ?? this.#machine.clusterId;
  }

  #startTicking(running: Running<Message, Write, Proof, Core>): void {
    this.#scheduleFirstElection(running);
    const { clock, failureDetector, ticker = new SharedTicker(clock) } = this.#dependencies;
    this.#ticking = new Ticking({
      engine: running.engine,
      admission: running.admission,
      reads: running.reads,
      proposals: this.#proposals,
      ticker,
      failureDetector,
      hasLeases: this.#lease !== undefined,
      heartbeatMs: this.#options.heartbeatMs,
      onHeartbeat: () => void this.#stalls.sample(this.status(), clock.now()),
    });
  }

  /**
   * Voters campaign in turn, `stepMs` apart. The many groups of one host, which share a failure
   * detector, use longer turns, so that a process that starts late also leads some of them.
   */
  #scheduleFirstElection({ engine, admission }: Running<Message, Write, Proof, Core>): void {
    const { heartbeatMs, electionTimeoutMs } = this.#options;
    const stepMs = this.#dependencies.failureDetector ? electionTimeoutMs : heartbeatMs;
    this.#firstElection = new FirstElection({ engine, admission, heartbeatMs, stepMs });
    // A sole voter does not wait at all, unless it may have granted a lease.
    const isAlone = this.status().voters.length === 1 && admission?.isOpen !== false;
    if (isAlone && !this.#lease) engine.input((core) => core.tick(2 * electionTimeoutMs));
    else this.#firstElection.schedule();
  }

  #requireWanted(): void {
    if (this.#failure) throw this.#failure;
    if (this.#ended) throw new ReplicationError("stopped", "the node was stopped while starting");
  }

  #assemble(
    recovered: Recovered,
    startAdmission: (() => Admission) | undefined,
    stateOrigin: StateOrigin,
  ): Running<Message, Write, Proof, Core> {
    const { random, transport } = this.#dependencies;
    const { group } = this.#options;
    const member = group === undefined ? transport.nodeId : `${group}/${transport.nodeId}`;
    const coreRandom = random.fork(`${this.#algorithm.name}/${member}`);
    const joinedAt = (): LogPosition => this.#identity?.joinPosition ?? LOG_START;
    return assemble(this.#algorithm.createCore(recovered, coreRandom, joinedAt), {
      options: this.#options,
      dependencies: this.#dependencies,
      random: this.#idRandom,
      protocols: this.#protocols,
      codec: this.#algorithm.codec,
      machine: this.#machine,
      proposals: this.#proposals,
      counters: this.#counters,
      lease: this.#lease,
      identity: this.#identity,
      clusterId: this.#storedClusterId(recovered),
      stateOrigin,
      status: () => this.status(),
      view: () => memberViewOf(this.status()),
      log: this,
      startAdmission,
      withholdsClusterId: () => this.withholdsClusterId?.() === true,
      ready: (ready) => this.#carryOut(ready),
      failed: (code, cause) => this.#fail(code, cause),
      foundForeign: (peer) => this.foundForeign(peer),
      onSnapshot: (kind, index) => this.#publish("snapshot", { kind, index }),
    });
  }

  #carryOut(ready: Ready<Message, Write>): void {
    const { engine, applier, readIndexes, snapshots, idProposer } = this.#running!;
    const { server } = engine.core;
    // This comes first, so that the cluster ID precedes anything that a leader listener proposes.
    idProposer.update();
    if (this.#leaderWatch.look(server.leader, server.term)) this.#leaderChanged(server);
    this.#proposals.sent(
      ready.committed.length > 0 ? ready.firstCommittedIndex + ready.committed.length - 1 : 0,
    );
    readIndexes.settle(ready);
    if (ready.losses) warnOfLosses(ready.losses, this.status(), this.#options.group);
    this.carriedOut(this.#running!.core);
    for (const to of ready.snapshotsToSend) snapshots.send(to);
    for (const wanted of ready.entriesToRead ?? []) void this.#readEntries(wanted);
    if (ready.restore) snapshots.restore(ready.restore);
    if (ready.committed.length > 0) {
      this.#counters.committed += ready.committed.length;
      applier.apply(ready.firstCommittedIndex, ready.committed);
    }
    this.#ticking?.look();
  }

  async #readEntries({ to, first, last }: EntriesToRead): Promise<void> {
    try {
      const entries = (await this.#dependencies.storage.read?.(first, last)) ?? [];
      this.input((core) => core.entriesRead?.(to, first, entries));
    } catch (error) {
      this.#fail("storage-failed", error);
    }
  }

  #leaderChanged({ id, leader, term }: Standing): void {
    this.#counters.leaderChanges++;
    this.#publish("leader", { leader, term });
    if (leader === id) this.#logClock.resumeFrom(this.#machine.timeMs);
    // The next leader may still commit these entries, so their outcomes are unknown.
    this.#proposals.settleAll("leadership-lost");
    if (leader === undefined) return;
    this.#running!.forwarding.leaderChanged(leader);
    this.#running!.readIndexes.leaderChanged(leader);
  }

  /** The running node, once it can serve requests. */
  get #serving(): Running<Message, Write, Proof, Core> | undefined {
    return this.#ended || this.#failure || !this.#isRestored ? undefined : this.#running;
  }

  #requireRunning(): Running<Message, Write, Proof, Core> {
    const running = this.#serving;
    if (running) return running;
    throw new ReplicationError("stopped", "the node is not running", { cause: this.#failure });
  }

  /** Stops the node permanently and notifies the failure listeners. */
  #fail(code: "storage-failed" | "invariant-broken", cause: unknown): void {
    if (this.#failure || this.#ended) return;
    this.#failure = this.#withAdvice(failureOf(code, cause));
    this.#publish("failure", { error: this.#failure });
    this.#ended = this.#end().catch(() => {});
    const { nodeId } = this.#dependencies.transport;
    if (this.#failureListeners.size === 0) warnOfFailure(nodeId, this.#failure);
    this.#failureListeners.emit(this.#failure);
  }

  #publish(channel: keyof Channels, event: Readonly<Record<string, unknown>>): void {
    const { nodeId } = this.#dependencies.transport;
    this.#channels[channel].publish({ nodeId, group: this.#options.group, ...event });
  }

  async #end(): Promise<void> {
    this.#ticking?.stop();
    this.#ticking = undefined;
    this.#running?.unwatchLeaderExit();
    this.#running?.unwatchArrivals?.();
    this.#running?.gate.stop();
    this.#running?.idProposer.stop();
    this.#leaderWatch.look(undefined, 0);
    this.#proposals.settleAll("stopped");
    this.ended();
    const running = this.#running;
    // A start in progress aborts, and closes the files it has opened.
    if (!running) return this.#starting?.catch(() => {});
    running.admission?.stop();
    running.applier.stop();
    running.readIndexes.stop();
    running.forwarding.stop();
    running.reads.stop();
    await Promise.all([running.snapshots.stop(), running.engine.stop()]);
    await this.#dependencies.storage.close();
  }
}
