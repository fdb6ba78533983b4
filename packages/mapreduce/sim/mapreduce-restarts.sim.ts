import { integerBetween, pause, pick } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import assert from "node:assert/strict";
import { fileJournal, type JobJournal, startWorker } from "../src/cluster/index.ts";
import { MemoryDisk } from "../src/testing/index.ts";
import type { TrackerInput } from "../src/tracker/index.ts";
import { JobQueue } from "./job-queue.ts";
import { MasterHost } from "./master-host.ts";
import { SharedOutput } from "./shared-output.ts";
import { simulatedTasks } from "./simulated-job.ts";

/**
 * Runs jobs while the workers are stopped and started again, and nothing else goes wrong.
 *
 * Checks that every job finishes with the right result, that no worker is presumed dead or
 * suspected, and that no task counts a failure, a lost worker or a failed fetch.
 */
const target: SimulationTarget = swarmTarget<object>({
  name: "mapreduce-restarts",
  coverage: ["jobs finished", "stops during an attempt", "maps rerun", "fetches failed"],
  clusterSizes: [3, 5],
  durationMs: 30_000,
  faults: [],
  begin: (context) => new RestartsRun(context),
});

export default target;

/** The master is on the first machine, and the workers are on the rest. */
class RestartsRun implements SwarmRun<object> {
  readonly #context: SwarmContext<object>;
  readonly #queue: JobQueue;
  readonly #output: SharedOutput;
  readonly #cover = (what: string): void => this.#context.cover(what);
  #host: MasterHost | undefined;

  constructor(context: SwarmContext<object>) {
    this.#context = context;
    const { world, random } = context;
    const fail = (error: Error): void => world.fail(error);
    this.#queue = new JobQueue(`${random.fork("jobs").next()}`, this.#cover, fail);
    this.#queue.calm();
    this.#output = new SharedOutput({
      world: world.clock,
      random: random.fork("output"),
      mayFail: () => false,
      cover: this.#cover,
      fail,
      finished: (job, step, parts) => this.#queue.published(job, step, parts),
    });
  }

  async boot(environment: NodeEnvironment): Promise<object> {
    const { world, swarm } = this.#context;
    await environment.transport.start();
    const isMaster = environment.name === swarm.names[0];
    const running = isMaster ? this.#runMasters(environment) : this.#runWorkers(environment);
    running.catch((error: unknown) => world.fail(error));
    return {};
  }

  startUsers(): void {
    // The first job exists from the start.
  }

  check(): void {
    this.#host?.check();
  }

  isSettled(): boolean {
    return this.#queue.isSettled;
  }

  checkEnd(): void {}

  #runMasters(environment: NodeEnvironment): Promise<void> {
    this.#host = new MasterHost(environment, {
      queue: this.#queue,
      output: this.#output,
      hosts: this.#context.swarm.names.slice(1),
      journal: (job) => this.#checkedJournal(environment, job),
      isLeader: () => true,
      cover: this.#cover,
    });
    return this.#host.run();
  }

  /** A master appends each input right after its tracker has applied it. */
  #checkedJournal({ fileSystem, random }: NodeEnvironment, job: number): JobJournal {
    const journal = fileJournal(`/journal-${job}`, { fileSystem, random });
    return {
      open: () => journal.open(),
      append: (record) => {
        try {
          this.#checkInput(JSON.parse(new TextDecoder().decode(record)) as TrackerInput);
        } catch (error) {
          this.#context.world.fail(error);
        }
        return journal.append(record);
      },
      close: () => journal.close(),
    };
  }

  #checkInput(input: TrackerInput): void {
    if (input.kind === "fetch-failed") this.#cover("fetches failed");
    const state = this.#host?.state;
    if (!state) return;
    for (const task of [...state.maps.tasks, ...state.reduces.tasks]) {
      assert.equal(task.failures, 0, "a planned stop counts as a task's failure");
      assert.equal(task.lostWorkers, 0, "a planned stop counts as a lost worker");
      assert.equal(task.fetchFailures, 0, "a planned stop counts as a failed fetch");
    }
    for (const { id, apartFrom } of state.workers)
      assert.equal(apartFrom.length, 0, `${id} is suspected after a planned stop`);
    if (input.kind === "worker-lost") assert(input.isPlanned, `${input.worker} is presumed dead`);
  }

  async #runWorkers({ transport, clock, random }: NodeEnvironment): Promise<void> {
    const disk = new MemoryDisk();
    const master = this.#context.swarm.names[0]!;
    const masters = pick(random, [[master], [master, "standby"], ["standby", master]]);
    for (;;) {
      const runTask = simulatedTasks({
        job: (number) => this.#queue.job(number),
        clock,
        random,
        output: this.#output,
        slowness: pick(random, [1, 1, 10]),
        mayFail: () => false,
        started: (job, step, attempt) => {
          this.#context.operations++;
          this.#queue.started(job, step, attempt);
        },
        onCorruption: () => {},
      });
      const worker = await startWorker(
        { masters, directory: "/worker", slots: 2, heartbeatMs: 200, fetchRetryDelayMs: 50 },
        { transport, clock, random, disk, runTask },
      );
      await pause(clock, integerBetween(random, 0, 6_000), []);
      if (this.#context.core) return;
      if (worker.metrics().runningAttempts > 0) this.#cover("stops during an attempt");
      await worker.stop();
    }
  }
}
