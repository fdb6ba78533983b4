// Workers run in processes of their own, with jobs that fail, crash the process, block it, cut it
// off or hang. An application publishes and cancels the jobs, adds partitions and redeploys the
// workers, and Kafka clients use the workers' group in between. Every acknowledged job must succeed,
// or be dead-lettered for a failure of its own. No job is repeated without a cause, and retention
// removes none too early. `JobRuns` checks overlap, order and delays. Some runs have the
// workload of `Rescheduling` instead.
import { type Clock, integerBetween, pause, pick, type Random } from "@quorate/runtime";
import {
  FAULT_KINDS,
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import { withoutFrames } from "@quorate/test-kit/without-frames";
import { TransportError } from "@quorate/transport";
import assert from "node:assert/strict";
import type { Broker } from "../src/broker.ts";
import { isLastRun } from "../src/core/job-leases.ts";
import { interruptedJob } from "../src/core/job-state.ts";
import { sizeOf } from "../src/core/state.ts";
import {
  connectMessageQueue,
  createMessageQueue,
  type Job,
  type QueueClient,
} from "../src/index.ts";
import { MessageQueue } from "../src/message-queue.ts";
import { hasCode, QueueError } from "../src/queue-error.ts";
import { RETRY_GROUP_HEADER } from "../src/records.ts";
import { checkAfterEachCommand } from "./invariants.ts";
import { JobRuns } from "./job-runs.ts";
import { collect, persistently } from "./persistent-calls.ts";
import { Rescheduling } from "./rescheduling.ts";

const GROUP = "workers";
const ATTEMPTS = 3;
const SESSION_TIMEOUT_MS = 3_000;
/** Longer than a session and shorter than a job's timeout. */
const BLOCK_MS = 4_000;
const JOB_TIMEOUT_MS = 6_000;
const RESTART_MS = 500;
/** One job in this many names its partition. */
const PINNED_EVERY = 4;
const LOST_RESPONSES = 0.03;
const DAY_MS = 86_400_000;
/** In some runs, a group reaches this limit of unfinished jobs with reminders for tomorrow. */
const SMALL_JOB_LIMIT = 5;
const REMINDERS = 8;

/** A `flaky` job fails on its first run, and a `failing` one on every run. */
type Behavior =
  | "healthy"
  | "flaky"
  | "failing"
  | "crashing"
  | "blocking"
  | "cutting off"
  | "hanging";
const COMMON: readonly Behavior[] = ["healthy", "healthy", "healthy", "flaky", "failing"];
/** These take many seconds, so a run has at most one of each. */
const RARE: readonly Behavior[] = ["crashing", "blocking", "cutting off", "hanging"];
const MAY_BE_DEAD_LETTERED: readonly Behavior[] = ["failing", "crashing", "hanging"];

/** The history of a job. A message's value is the index of its history. */
interface JobHistory {
  behavior: Behavior;
  readonly publishedAtMs: number;
  readonly delayMs: number;
  /** Set from the time at which `cancel` has confirmed it. */
  isCancelled: boolean;
  /** Set if a call of `cancel` has had an unknown outcome. */
  mayBeCancelled: boolean;
  runs: number;
  /** The runs in which the job has blocked its worker. */
  blocks: number;
  hasSucceeded: boolean;
  /** The worker of its latest run that was its last one, and whether that worker then lost the queue. */
  trial?: { readonly worker: SimulatedNode; wasCutOff: boolean };
  /** The attempts that have started, and whose signals have not aborted. */
  readonly attempts: Set<number>;
}

const target: SimulationTarget = swarmTarget<MessageQueue>({
  name: "queue-jobs",
  coverage: [
    ...RARE,
    "dead letters",
    "duplicate IDs",
    "added partitions",
    "Kafka commits",
    "retention",
    "retention after a Kafka consumer",
    "ordered workers",
    "cancellations",
    "deferred jobs",
    "replaced jobs",
    "replacements after the start",
    "duplicates after the window",
  ],
  clusterSizes: [1, 3],
  durationMs: 15_000,
  faults: FAULT_KINDS.filter((kind) => kind !== "wipe" && kind !== "bit-rot"),
  unreliableMessages: true,
  begin: (context) => new JobsRun(context),
});
export default target;

/** Resolves when the workers have no lag. */
async function drained(queue: QueueClient, clock: Clock): Promise<void> {
  while ((await persistently(() => queue.lag(GROUP))).some(({ lag }) => lag > 0))
    await pause(clock, 500, []);
}

async function sortedValuesIn(queue: QueueClient, topic: string): Promise<number[]> {
  const messages = await collect(() => queue.topic<number>(topic).read());
  return messages.map(({ value }) => value).toSorted((a, b) => a - b);
}

class JobsRun implements SwarmRun<MessageQueue> {
  readonly #context: SwarmContext<MessageQueue>;
  readonly #jobs: JobHistory[] = [];
  readonly #workers: SimulatedNode<QueueClient>[] = [];
  /** The offsets of the jobs that name the first partition. */
  readonly #pinned = new Set<number>();
  readonly #hasRetention: boolean;
  readonly #isOrdered: boolean;
  readonly #hasReminders: boolean;
  readonly #reschedules: boolean;
  readonly #runs: JobRuns;
  /** The time until which each worker cannot reach the queue. */
  readonly #cutOffUntilMs = new Map<string, number>();
  #isRedeploying = false;
  #isVerified = false;

  constructor(context: SwarmContext<MessageQueue>) {
    this.#context = context;
    this.#hasRetention = context.random.next() < 0.3;
    const random = context.random.fork("workload");
    this.#isOrdered = random.next() < 0.5;
    this.#hasReminders = random.next() < 0.25;
    this.#reschedules = random.next() < 0.25;
    this.#runs = new JobRuns(context, this.#isOrdered);
  }

  async boot(environment: NodeEnvironment): Promise<MessageQueue> {
    const context = this.#context;
    await environment.transport.start();
    const queue = await createMessageQueue(
      {
        directory: "/queue",
        voters: context.swarm.names,
        bootstrap: true,
        checkpointBytes: 8_192,
        cleanEveryMs: this.#hasRetention ? 700 : 60_000,
      },
      environment,
    );
    const { broker } = MessageQueue.partsOf(queue);
    if (this.#hasReminders) broker.maxUnfinishedJobs = SMALL_JOB_LIMIT;
    checkAfterEachCommand(broker.raft.machine, (error) => context.world.fail(error));
    this.#runs.clocks.set(environment.name, environment.clock);
    queue.onFailure(() => context.replace(environment.name, (instance) => instance === queue));
    return queue;
  }

  startUsers(): void {
    if (this.#reschedules) return this.#startRescheduling();
    const { world, random } = this.#context;
    for (const name of ["w1", "w2", "w3"].slice(0, integerBetween(random, 1, 3))) {
      const node: SimulatedNode<QueueClient> = world.node(name, (environment) =>
        this.#startWorker(node, environment),
      );
      this.#workers.push(node);
    }
    const app = world.node("app", (environment) => {
      this.#runApp(environment).catch((error: unknown) => world.fail(error));
    });
    app.start().catch(() => {});
  }

  #startRescheduling(): void {
    const { world } = this.#context;
    const workload = new Rescheduling(
      this.#context,
      (each) => this.#connect(each),
      this.#isOrdered,
    );
    const app: SimulatedNode = world.node("app", (environment) => {
      workload.run(app, environment).then(
        () => (this.#isVerified = true),
        (error: unknown) => world.fail(error),
      );
    });
    app.start().catch(() => {});
  }

  onStartFailed(_: SimulatedNode, error: unknown): "retry" {
    if (hasCode(error, "damaged")) throw error;
    return "retry";
  }

  leader(): string | undefined {
    return this.#leaderBroker()?.nodeId;
  }

  describe(queue: MessageQueue): string {
    const unfinished = [...this.#jobs.entries()]
      .filter(([, { hasSucceeded }]) => !hasSucceeded)
      .map(([value, { behavior, runs }]) => `${value} (${behavior}, ${runs} runs)`);
    return [...queue.explain(), `no success: ${unfinished.join(", ")}`].join("; ");
  }

  check(): void {
    const consumers = this.#leaderBroker()?.state.groups.get(GROUP)?.consumers ?? [];
    const holders = new Map<string | number, string>();
    for (const [member, { leases }] of consumers) {
      for (const [id, [key, offset, keyHash]] of leases?.held ?? []) {
        const isPinned = key.endsWith("/0") && this.#pinned.has(offset);
        for (const held of [id, ...(keyHash === 0 ? [] : [keyHash]), ...(isPinned ? [key] : [])]) {
          assert.equal(holders.get(held) ?? member, member, "two workers hold a job or its lane");
          holders.set(held, member);
        }
      }
    }
    const positions = this.#leaderBroker()?.state.groups.get(GROUP)?.positions.values() ?? [];
    if ([...positions].some(({ ahead }) => ahead)) this.#context.cover("deferred jobs");
    if (this.#isRedeploying) return;
    // A start rejects if a job kills the worker, or if the run ends first.
    for (const node of this.#workers) if (node.state === "down") node.start().catch(() => {});
  }

  isSettled(core: readonly SimulatedNode<MessageQueue>[]): boolean {
    for (const node of this.#context.nodes) if (!core.includes(node) && node.instance) node.kill();
    return this.#isVerified;
  }

  checkEnd(): void {}

  #leaderBroker(): Broker | undefined {
    return this.#context
      .running()
      .flatMap(({ instance }) => (instance ? MessageQueue.partsOf(instance).broker : []))
      .find(({ leads }) => leads);
  }

  async #connect(environment: NodeEnvironment): Promise<QueueClient> {
    const { transport, name } = environment;
    const { world, swarm } = this.#context;
    await transport.start();
    const request = transport.request.bind(transport);
    const random = environment.random.fork("responses");
    transport.request = async (...call) => {
      if (world.clock.now() < (this.#cutOffUntilMs.get(name) ?? 0))
        throw new TransportError("unreachable", "cut off");
      const response = await request(...call);
      if (random.next() < LOST_RESPONSES)
        throw new TransportError("timeout", "the response was lost");
      return response;
    };
    return connectMessageQueue({ nodes: swarm.names, timeoutMs: 2_000 }, environment);
  }

  async #startWorker(node: SimulatedNode, environment: NodeEnvironment): Promise<QueueClient> {
    this.#runs.onEnded(node);
    if (this.#isOrdered) this.#context.cover("ordered workers");
    const queue = await this.#connect(environment);
    const worker = queue.topic<number>("jobs").work(
      {
        group: GROUP,
        from: "latest",
        concurrency: 10,
        ...(!this.#isOrdered && { ordered: false }),
        attempts: ATTEMPTS,
        backoffMs: pick(environment.random, [0, 200]),
        timeoutMs: JOB_TIMEOUT_MS,
        graceMs: 0,
        stopTimeoutMs: 1_000,
        sessionTimeoutMs: SESSION_TIMEOUT_MS,
        onWarning: (warning) => {
          if (!hasCode(warning, "revoked", "unknown")) return;
          for (const { trial } of this.#jobs) if (trial?.worker === node) trial.wasCutOff = true;
        },
      },
      (job) => {
        let end = (): void => {};
        try {
          end = this.#runs.start(job, node, this.#jobs[job.value]!);
        } catch (error) {
          this.#context.world.fail(error);
        }
        return this.#runJob(job, node, environment).finally(end);
      },
    );
    worker.done.catch((error: unknown) => {
      // The topic does not exist yet, or a Kafka consumer is in the group.
      if (hasCode(error, "unknown-topic", "other-protocol")) node.kill();
      else this.#context.world.fail(error);
    });
    return queue;
  }

  async #runJob(
    { value, attempt, interruptions, signal, headers }: Job<number>,
    node: SimulatedNode,
    { clock, random }: NodeEnvironment,
  ): Promise<void> {
    const { world } = this.#context;
    const job = this.#jobs[value]!;
    if (attempt > ATTEMPTS) world.fail(new Error(`job ${value} has attempt ${attempt}`));
    const isRepeated = job.attempts.has(attempt) && !(RETRY_GROUP_HEADER in headers);
    if (isRepeated && interruptions === 0 && job.behavior !== "failing")
      world.fail(new Error(`attempt ${attempt} of job ${value} is repeated without a cause`));
    job.attempts.add(attempt);
    if (job.isCancelled) world.fail(new Error(`job ${value} runs although it was cancelled`));
    if (isLastRun(interruptedJob(attempt - 1, interruptions), { attempts: ATTEMPTS }))
      job.trial = { worker: node, wasCutOff: false };
    signal.addEventListener("abort", () => job.attempts.delete(attempt));
    if (RARE.includes(job.behavior)) this.#context.cover(job.behavior);
    const run = ++job.runs;
    // A crash comes before any other job can finish.
    await pause(clock, job.behavior === "crashing" ? 50 : 100 + 200 * random.next(), []);
    if (job.behavior === "failing" || (job.behavior === "flaky" && run === 1))
      throw pick(random, [
        withoutFrames(new Error("failed")),
        "failed",
        undefined,
        Object.create(null),
      ]);
    if (job.behavior === "crashing") node.kill();
    if (job.behavior === "crashing" || job.behavior === "hanging") await new Promise(() => {});
    if (job.behavior === "blocking") {
      job.blocks++;
      // The worker reports the lost session only when it resumes, which may be after the run's end.
      if (job.trial?.worker === node) job.trial.wasCutOff = true;
      this.#runs.onFrozen(node);
      node.pause();
      world.clock.setTimer(BLOCK_MS, () => node.resume());
      await pause(clock, 1, []);
    }
    if (job.behavior === "cutting off" && run === 1) {
      // The other jobs have ended by then, so the first call that fails is a late heartbeat.
      await pause(clock, 500, []);
      this.#cutOffUntilMs.set(node.name, world.clock.now() + BLOCK_MS);
      await pause(clock, BLOCK_MS + 500, [signal]);
      signal.throwIfAborted();
    }
    job.hasSucceeded = true;
  }

  async #runApp(environment: NodeEnvironment): Promise<void> {
    const { clock, random } = environment;
    const queue = await this.#connect(environment);
    const settings = {
      partitions: integerBetween(random, 1, 2),
      retention: this.#hasRetention ? { ageMs: 500 } : {},
    };
    await persistently(() => queue.createTopic("jobs", settings));
    await persistently(() => queue.createTopic("jobs.dead"));
    // Jobs count from the moment at which the group has chosen its starting point.
    while (!this.#leaderBroker()?.state.groups.get(GROUP)?.positions.size)
      await pause(clock, 100, []);
    await Promise.all([
      this.#publishAll(queue, clock, random),
      this.#addPartitions(queue, clock, random),
      this.#redeploy(clock, random),
    ]);
    // During the deployment, a stop usually aborts such a job before its session expires.
    if (random.next() < 0.5) await this.#publish(queue, "cutting off", random, 0);
    if (this.#hasReminders) await this.#cancelReminders(queue, clock);
    await drained(queue, clock);
    if (this.#hasRetention) await this.#publishAfterKafkaJoin(queue, clock, random);
    await this.#verify(queue);
    await this.#retryDeadLetters(queue, clock);
    this.#isVerified = true;
  }

  async #publishAll(queue: QueueClient, clock: Clock, random: Random): Promise<void> {
    const rare = RARE.filter(() => random.next() < 0.5);
    const published: Promise<void>[] = [];
    let reminders = this.#hasReminders ? REMINDERS : 0;
    do {
      const burst = Array.from({ length: 4 }, () => pick(random, COMMON));
      for (const behavior of [...rare.splice(0, 1), ...burst])
        published.push(this.#publish(queue, behavior, random));
      for (let count = 0; count < 2 && reminders > 0; count++, reminders--)
        published.push(this.#publish(queue, "healthy", random, DAY_MS));
      await pause(clock, 2_000 * random.next(), []);
    } while (!this.#context.core || reminders > 0);
    await Promise.all(published);
  }

  /** Publishes again after any other outcome, and sometimes after `committed` too. */
  async #publish(
    queue: QueueClient,
    behavior: Behavior,
    random: Random,
    delayMs: number = pick(random, [0, 0, 0, 3_000]),
  ): Promise<void> {
    const publishedAtMs = this.#context.world.clock.now();
    const progress = { runs: 0, blocks: 0, hasSucceeded: false, attempts: new Set<number>() };
    const cancellation = { isCancelled: false, mayBeCancelled: false };
    const value =
      this.#jobs.push({ behavior, publishedAtMs, delayMs, ...progress, ...cancellation }) - 1;
    const message = {
      value,
      jobId: `job ${value}`,
      delayMs,
      deduplicateForMs: 30 * DAY_MS,
      ...(random.next() < (this.#isOrdered ? 0.6 : 0.3) && { key: pick(random, ["a", "b"]) }),
      ...(value % PINNED_EVERY === 0 && { partition: 0 }),
    };
    for (;;) {
      const outcome = await queue.topic("jobs").publish(message);
      if (outcome.kind !== "committed") continue;
      if ("partition" in message) this.#pinned.add(outcome.offset);
      this.#context.operations++;
      if (outcome.duplicate) this.#context.cover("duplicate IDs");
      if (random.next() < 0.8) break;
    }
    if (delayMs < DAY_MS && random.next() < 0.1) await this.#cancel(queue, value);
  }

  async #cancel(queue: QueueClient, value: number): Promise<void> {
    const job = this.#jobs[value]!;
    const jobs = queue.topic<number>("jobs").jobs({ group: GROUP });
    const result = await persistently(() =>
      jobs.cancel(`job ${value}`).catch((error: unknown) => {
        if (hasCode(error, "unknown")) job.mayBeCancelled = true;
        throw error;
      }),
    );
    job.isCancelled = result === "cancelled";
    if (job.isCancelled) this.#context.cover("cancellations");
  }

  /** Waits until all other jobs have ended, which the reminders must not prevent. */
  async #cancelReminders(queue: QueueClient, clock: Clock): Promise<void> {
    const jobs = queue.topic("jobs").jobs({ group: GROUP });
    for (;;) {
      const { waiting, running, retrying, delayed } = await persistently(() => jobs.counts());
      if (waiting + running + retrying === 0 && delayed === REMINDERS) break;
      await pause(clock, 500, []);
    }
    for (const [value, { delayMs }] of this.#jobs.entries())
      if (delayMs === DAY_MS) await this.#cancel(queue, value);
  }

  async #addPartitions(queue: QueueClient, clock: Clock, random: Random): Promise<void> {
    await pause(clock, 8_000 * random.next(), []);
    try {
      await persistently(() => queue.changeTopic("jobs", { partitions: 4 }));
      this.#context.cover("added partitions");
    } catch (error) {
      if (!this.#isOrdered || !hasCode(error, "group-in-use")) throw error;
    }
  }

  /** Restarts the workers one by one. Then stops them all, and lets Kafka clients use their group until they restart. */
  async #redeploy(clock: Clock, random: Random): Promise<void> {
    for (const node of this.#workers) {
      await pause(clock, 3_000 * random.next(), []);
      await node.stop().catch(() => {});
    }
    await pause(clock, 5_000 * random.next(), []);
    this.#isRedeploying = true;
    // A crashing job may kill its process during the stop.
    await Promise.allSettled(this.#workers.map((node) => node.stop()));
    const broker = this.#leaderBroker();
    if (broker) await Promise.race([this.#useAsKafkaClient(broker), pause(clock, RESTART_MS, [])]);
    this.#isRedeploying = false;
  }

  /** A Kafka consumer can only join a group without jobs. Retention must spare the next job. */
  async #publishAfterKafkaJoin(queue: QueueClient, clock: Clock, random: Random): Promise<void> {
    this.#isRedeploying = true;
    await Promise.allSettled(this.#workers.map((node) => node.stop()));
    const broker = this.#leaderBroker();
    if (broker) await Promise.race([this.#useAsKafkaClient(broker), pause(clock, RESTART_MS, [])]);
    if (broker?.state.groups.get(GROUP)?.protocolType === "consumer") {
      this.#context.cover("retention after a Kafka consumer");
      await this.#publish(queue, "healthy", random, 0);
      await pause(clock, 1_500, []);
    }
    this.#isRedeploying = false;
    await drained(queue, clock);
  }

  /** Commits the group's current offsets, as an admin tool does, and joins briefly as a consumer. */
  async #useAsKafkaClient(broker: Broker): Promise<void> {
    try {
      const group = (await broker.current()).groups.get(GROUP);
      if (!group || sizeOf(group) > 0) return;
      const positions = new Map(
        [...group.positions].map(([key, { offset }]) => [key, { offset, metadata: "" }]),
      );
      const identity = { group: GROUP, member: "kafka", instance: null };
      await broker.command("commitOffsets", { ...identity, epoch: -1, positions });
      this.#context.cover("Kafka commits");
      await broker.command("joinGroup", {
        ...identity,
        client: "",
        host: "",
        sessionMs: SESSION_TIMEOUT_MS,
        rebalanceMs: SESSION_TIMEOUT_MS,
        protocolType: "consumer",
        protocols: new Map([["range", ""]]),
        isNew: true,
      });
      await broker.command("removeMembers", { group: GROUP, members: ["kafka"] });
    } catch (error) {
      if (!(error instanceof QueueError)) this.#context.world.fail(error);
    }
  }

  async #verify(queue: QueueClient): Promise<void> {
    if (this.#hasRetention) this.#context.cover("retention");
    else {
      const stored = await sortedValuesIn(queue, "jobs");
      assert.deepEqual(stored, [...this.#jobs.keys()], "a job is missing or duplicated");
    }
    const dead = await sortedValuesIn(queue, "jobs.dead");
    assert.equal(new Set(dead).size, dead.length, "a job has two dead letters");
    this.#context.cover("dead letters", dead.length);
    for (const [value, history] of this.#jobs.entries()) {
      const { behavior, hasSucceeded, runs, blocks, trial, isCancelled, mayBeCancelled } = history;
      const job = `${behavior} job ${value}, which ran ${runs} times,`;
      const isDead = dead.includes(value);
      assert(hasSucceeded || isDead || isCancelled || mayBeCancelled, `${job} is lost`);
      // After crashes that were not its fault, one lost session can be a job's last run.
      const isUnlucky = trial?.wasCutOff && blocks < runs;
      assert(
        !isDead || isUnlucky || MAY_BE_DEAD_LETTERED.includes(behavior),
        `${job} is a dead letter`,
      );
    }
  }

  /** Fixes the failing jobs, and has two operators retry them concurrently. */
  async #retryDeadLetters(queue: QueueClient, clock: Clock): Promise<void> {
    const deadLetters = queue.topic<number>("jobs").deadLetters();
    const before = await collect(() => deadLetters.list());
    const ids = before
      .filter(({ value }) => this.#jobs[value!]!.behavior === "failing")
      .map(({ id }) => id);
    const failing = this.#jobs.filter(
      ({ behavior, isCancelled, mayBeCancelled }, value) =>
        behavior === "failing" &&
        (!(isCancelled || mayBeCancelled) || before.some((letter) => letter.value === value)),
    );
    for (const job of failing) job.behavior = "healthy";
    const retry = (): Promise<unknown> => persistently(() => deadLetters.retry(ids));
    await Promise.all([retry(), retry()]);
    await drained(queue, clock);
    assert(
      failing.every(({ hasSucceeded }) => hasSucceeded),
      "a retried job did not run",
    );
    const { offsets } = await persistently(() => queue.describeTopic("jobs"));
    const stored = offsets.reduce((sum, { end }) => sum + end, 0);
    assert.equal(stored, this.#jobs.length + ids.length, "a letter was retried twice");
    const after = await collect(() => deadLetters.list());
    assert.equal(after.length, before.length - ids.length, "a retried letter is still listed");
  }
}
