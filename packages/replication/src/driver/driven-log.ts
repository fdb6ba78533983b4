import { Listeners } from "@quorate/runtime";
import type { Unsubscribe } from "@quorate/transport";
import { resultOf, sessionOf } from "../caller-outcome.ts";
import { LogClock } from "../log-clock.ts";
import type { LogCommand } from "../log-command.ts";
import type { Outcome } from "../outcome.ts";
import type {
  ForwardOptions,
  ProposeOptions,
  ReadOptions,
  ReadResult,
  ReplicationStatus,
  WaitOptions,
} from "../replicated-log.ts";
import { ReplicationError } from "../replication-error.ts";
import { SessionedStateMachine } from "../sessioned-state-machine.ts";
import type { StateMachine } from "../state-machine.ts";
import { type Admission, FORGOTTEN_BIRTH, prepareAdmission } from "./admission.ts";
import type { Algorithm, DriverDependencies } from "./algorithm.ts";
import { readWhenFresh } from "./caller-read.ts";
import { type Channels, channelsOf } from "./channels.ts";
import type { ConsensusCore, EntriesToRead, Ready, Standing } from "./consensus-core.ts";
import { Counters } from "./counters.ts";
import type { DrivenNode, NodeMetrics } from "./driven-node.ts";
import { failureOf } from "./failure.ts";
import { LeaderWatch } from "./leader-watch.ts";
import { transferLeadership } from "./leadership-transfer.ts";
import type { ValidatedNodeOptions } from "./node-options.ts";
import { Proposals } from "./proposals.ts";
import { Proposer } from "./proposer.ts";
import { type Protocols, protocolsOf } from "./protocols.ts";
import { ReadLease } from "./read-lease.ts";
import { assemble, type Running } from "./running.ts";
import { prepareRestore } from "./snapshot-keeper.ts";
import type { OpenSnapshot } from "./snapshot-store.ts";
import { Ticking } from "./ticking.ts";

/**
 * A member of a cluster, whatever its algorithm: a core with its callers on one side, and the state
 * machine, the disk and the network on the other.
 */
export class DrivenLog<
  S extends StateMachine,
  Recovered,
  Message,
  Write,
  Proof,
  Core extends ConsensusCore<Message, Write, Proof>,
  Status extends ReplicationStatus,
> implements DrivenNode<S, Status> {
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
  readonly #failureListeners = new Listeners<[error: ReplicationError]>();
  readonly #subscriptions: Unsubscribe[] = [];
  #running: Running<Message, Write, Proof, Core> | undefined;
  /** Its state machine has what its snapshot has. */
  #isRestored = false;
  #failure: ReplicationError | undefined;
  #starting: Promise<void> | undefined;
  #ended: Promise<void> | undefined;
  #ticking: Ticking | undefined;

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
    this.#lease = algorithm.hasLeases
      ? new ReadLease(dependencies.clock, options.electionTimeoutMs)
      : undefined;
    this.#proposer = new Proposer({
      running: () => this.#serving,
      ...{ proposals: this.#proposals, counters: this.#counters, clock: dependencies.clock },
      maxUncommittedBytes: options.maxUncommittedBytes,
    });
  }

  start(): Promise<void> {
    this.#starting ??= this.#start();
    return this.#starting;
  }

  stop(): Promise<void> {
    if (!this.#ended && this.input((core) => core.handOver?.(undefined, true))) {
      this.#proposals.settleAll("stopped");
      this.#running!.engine.flush();
    }
    this.#ended ??= this.#end();
    return this.#ended;
  }

  /** See `RaftNode`. */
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

  propose(command: Uint8Array, options: ProposeOptions = {}): Promise<Outcome> {
    if (command.length > this.#options.maxCommandBytes) {
      return Promise.resolve({ kind: "rejected", reason: "too-large" });
    }
    const { session } = options;
    // Whoever asks again is answered at once: else impatient callers fill the log with what is done already.
    const result = session && this.#machine.resultOf(session);
    const running = result && this.#serving;
    if (running) {
      return Promise.resolve({ kind: "committed", index: running.applier.last.index, result });
    }
    const timeMs = this.#logClock.now();
    const entry: LogCommand = session
      ? { kind: "session", timeMs, session, command }
      : { kind: "plain", command };
    return this.#proposer.propose(entry, options, resultOf);
  }

  openSession(options: WaitOptions & ForwardOptions = {}): Promise<Outcome<number>> {
    const entry: LogCommand = { kind: "open-session", timeMs: this.#logClock.now() };
    return this.#proposer.propose(entry, options, sessionOf);
  }

  read<A>(query: (state: S) => A, options: ReadOptions = {}): Promise<ReadResult<A>> {
    const { clock } = this.#dependencies;
    const { maxWaitingReads } = this.#options;
    const running = () => this.#requireRunning();
    const answer = (): A => query(this.#machine.machine);
    return readWhenFresh(answer, options, { running, clock, maxWaitingReads });
  }

  get machine(): S {
    return this.#machine.machine;
  }

  status(): Status {
    const running = this.#ended || this.#failure ? undefined : this.#running;
    if (running) return this.#algorithm.status(running.core, running.applier.last.index);
    return this.#algorithm.stoppedStatus();
  }

  explain(): string[] {
    if (this.#failure) return [`the node has stopped: ${this.#failure.message}`];
    if (!this.#running || this.#ended) return ["the node is not running"];
    const { core, applier, admission, snapshots } = this.#running;
    if (admission?.isOpen === false) return admission.explain();
    const standing = { status: this.status(), isRestoring: applier.isRestoring };
    return [...this.#algorithm.explain(core, standing), ...snapshots.explain()];
  }

  metrics(): NodeMetrics {
    return {
      ...this.#counters.snapshot(),
      waitingProposals: this.#proposals.size,
      waitingReads: this.#running?.reads.size ?? 0,
    };
  }

  onLeader(listener: (leader: string | undefined, term: number) => void): () => void {
    return this.#leaderWatch.onLeader(listener);
  }

  onFailure(listener: (error: ReplicationError) => void): () => void {
    return this.#failureListeners.add(listener);
  }

  /** See `RaftNode`. */
  async admitWithoutData(node: string): Promise<void> {
    this.#requireRunning();
    await this.#dependencies.storage.births?.note(node, FORGOTTEN_BIRTH);
  }

  /** For what an algorithm offers besides; undefined, and nothing done, when the node does not run. */
  protected input<T>(give: (core: Core) => T): T | undefined {
    const running = this.#ended || this.#failure ? undefined : this.#running;
    return running?.engine.input(() => give(running.core));
  }

  /** Called after all that `ready` asked for was begun. */
  protected carriedOut(_core: Core): void {}

  /** Called when the node answers nothing any more. */
  protected ended(): void {}

  async #start(): Promise<void> {
    const { storage, transport, random } = this.#dependencies;
    this.#requireWanted();
    /** Open until it is given to the state machine. */
    let lacking: OpenSnapshot | undefined;
    try {
      const recovered = await storage.load();
      const { name, firstStart, withoutVote, logOf, votersOf } = this.#algorithm;
      lacking = await prepareRestore(storage.snapshots, this.#machine, logOf?.(recovered));
      const { group } = this.#options;
      const member = group === undefined ? transport.nodeId : `${group}/${transport.nodeId}`;
      const own = random.fork(`${name}/${member}`);
      const admit =
        firstStart &&
        (await prepareAdmission(firstStart, recovered, {
          ...{ births: storage.births, transport, protocol: this.#protocols.birth },
          voters: () => (this.#running && votersOf?.(this.#running.core)) ?? firstStart.voters,
          random: own.fork("birth"),
          timeoutMs: this.#options.electionTimeoutMs,
          term: () => this.#running?.core.server.term ?? 0,
          withoutVote: withoutVote && (() => this.input(withoutVote)),
          refused: (error) => this.#fail("storage-failed", error),
        }));
      this.#requireWanted();
      this.#running = this.#assemble(this.#algorithm.createCore(recovered, own), admit);
      this.#takePart(this.#running);
      // It votes and keeps entries meanwhile: after all nodes were down, each group waits for one state only.
      const snapshot = lacking;
      lacking = undefined;
      if (snapshot) await this.#running.snapshots.restoreFirst(snapshot);
      this.#requireWanted();
      this.#isRestored = true;
    } catch (error) {
      await lacking?.close();
      await (this.#running ? (this.#ended ??= this.#end()) : storage.close()).catch(() => {});
      throw error;
    }
  }

  #takePart(running: Running<Message, Write, Proof, Core>): void {
    this.#listen(running);
    this.#hurryFirstElection(running);
    const { heartbeatMs } = this.#options;
    const { clock, failureDetector } = this.#dependencies;
    const waiting = { ...running, proposals: this.#proposals };
    this.#ticking = new Ticking({ ...waiting, clock, failureDetector, heartbeatMs });
  }

  /**
   * Of the time in which a leader would be heard of, only the random part is waited for (as etcd's
   * `--initial-election-tick-advance`): after all nodes were down nobody leads. Where somebody does, the others
   * refuse. The only voter does not wait at all. Not with leases, which rest on that time.
   */
  #hurryFirstElection({ engine, admission }: Running<Message, Write, Proof, Core>): void {
    if (this.#lease || admission?.isOpen === false) return;
    const timeouts = this.#algorithm.votersOf?.(engine.core).length === 1 ? 2 : 1;
    engine.input((core) => core.tick(timeouts * this.#options.electionTimeoutMs));
  }

  #requireWanted(): void {
    if (this.#failure) throw this.#failure;
    if (this.#ended) throw new ReplicationError("stopped", "the node was stopped before it ran");
  }

  #assemble(
    core: Core,
    admit: (() => Admission) | undefined,
  ): Running<Message, Write, Proof, Core> {
    return assemble(core, {
      ...{ options: this.#options, dependencies: this.#dependencies, protocols: this.#protocols },
      ...{ machine: this.#machine, proposals: this.#proposals, counters: this.#counters },
      ...{ codec: this.#algorithm.codec, lease: this.#lease, log: this, admit },
      ready: (ready) => this.#carryOut(ready),
      failed: (code, cause) => this.#fail(code, cause),
      tell: (kind, index) => this.#publish("snapshot", { kind, index }),
    });
  }

  #listen({ engine, admission }: Running<Message, Write, Proof, Core>): void {
    const { transport } = this.#dependencies;
    this.#subscriptions.push(
      transport.onMessage(this.#protocols.message, (from, bytes) => {
        if (admission?.isOpen === false) return;
        const message = this.#algorithm.codec.decode(bytes);
        if (message) engine.input((core) => core.receive(from, message));
        else this.#counters.messagesRefused++;
      }),
    );
  }

  #carryOut(ready: Ready<Message, Write>): void {
    const { engine, applier, readIndexes, snapshots } = this.#running!;
    const { server } = engine.core;
    if (this.#leaderWatch.look(server.leader, server.term)) this.#leaderChanged(server);
    readIndexes.settle(ready);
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
    // Entries of an earlier lead may still be committed; nobody here will hear of it.
    this.#proposals.settleAll("leadership-lost");
  }

  /** What callers may ask. */
  get #serving(): Running<Message, Write, Proof, Core> | undefined {
    return this.#ended || this.#failure || !this.#isRestored ? undefined : this.#running;
  }

  #requireRunning(): Running<Message, Write, Proof, Core> {
    const running = this.#serving;
    if (running) return running;
    throw new ReplicationError("stopped", "the node is not running", { cause: this.#failure });
  }

  /** The node must not go on: it answers nothing more, and tells whoever started it. */
  #fail(code: "storage-failed" | "invariant-broken", cause: unknown): void {
    if (this.#failure || this.#ended) return;
    this.#failure = failureOf(code, cause);
    this.#publish("failure", { error: this.#failure });
    this.#ended = this.#end().catch(() => {});
    this.#failureListeners.emit(this.#failure);
  }

  #publish(channel: keyof Channels, event: Readonly<Record<string, unknown>>): void {
    const { nodeId } = this.#dependencies.transport;
    this.#channels[channel].publish({ nodeId, group: this.#options.group, ...event });
  }

  async #end(): Promise<void> {
    this.#ticking?.stop();
    this.#ticking = undefined;
    for (const unsubscribe of this.#subscriptions) unsubscribe();
    this.#leaderWatch.look(undefined, 0);
    this.#proposals.settleAll("stopped");
    this.ended();
    const running = this.#running;
    // A start that is under way gives up, and closes what it has opened.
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
