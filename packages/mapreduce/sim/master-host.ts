import { pause, type Random } from "@quorate/runtime";
import type { NodeEnvironment } from "@quorate/simulation";
import {
  type JobJournal,
  type JobPlan,
  type JobReport,
  type Master,
  startMaster,
} from "../src/cluster/index.ts";
import type { JobOutput } from "../src/cluster/job-plan.ts";
import { MapReduceError } from "../src/mapreduce-error.ts";
import type { JobQueue } from "./job-queue.ts";
import type { MapReduceCoverage } from "./mapreduce-coverage.ts";
import type { SharedOutput } from "./shared-output.ts";
import { planOf, wordsIn } from "./simulated-job.ts";
import { checkTrackerInvariants, failureChecker } from "./tracker-invariants.ts";

const POLL_INTERVAL_MS = 100;

export interface MasterHostDependencies {
  readonly queue: JobQueue;
  readonly output: SharedOutput;
  readonly hosts: readonly string[];
  readonly journal: (job: number) => JobJournal;
  /** Whether this machine should run the master. The machine may act on a change late. */
  readonly isLeader: () => boolean;
  readonly cover: (what: MapReduceCoverage) => void;
}

/** A machine that runs the current job's master while it is the leader. */
export class MasterHost {
  readonly #environment: NodeEnvironment;
  readonly #dependencies: MasterHostDependencies;
  readonly #random: Random;
  #master: Master | undefined;
  #job = -1;

  constructor(environment: NodeEnvironment, dependencies: MasterHostDependencies) {
    this.#environment = environment;
    this.#dependencies = dependencies;
    this.#random = environment.random.fork("master");
  }

  get hasMaster(): boolean {
    return this.#master !== undefined;
  }

  get state(): Master["state"] | undefined {
    return this.#master?.state;
  }

  /** Checks the master's invariants. */
  check(): void {
    const { maps, reduces, workers, outcome } = this.#master?.state ?? {};
    if (!maps || !reduces || outcome) return;
    for (const { kind, tasks } of [maps, reduces]) {
      for (const [task, { failures }] of tasks.entries()) {
        if (failures > 4) throw new Error(`${kind} ${task} has failed ${failures} times`);
      }
    }
    if (reduces.completed === reduces.tasks.length) return;
    for (const [task, { status, result }] of maps.tasks.entries()) {
      if (status !== "completed" || workers!.some(({ id }) => id === result!.worker)) continue;
      throw new Error(`map ${task} is marked completed on the dead worker ${result!.worker}`);
    }
  }

  describe(): string {
    if (!this.#master) return "no master";
    const { maps, reduces } = this.#master.totals();
    const { workers, outcome } = this.#master.state;
    return `job ${this.#job}: ${JSON.stringify({ maps, reduces, workers, outcome })}`;
  }

  async run(): Promise<void> {
    const { clock } = this.#environment;
    for (;;) {
      await pause(clock, POLL_INTERVAL_MS * (1 + this.#random.next()), []);
      const { queue, isLeader } = this.#dependencies;
      const isOld = this.#job !== queue.current.number;
      if (this.#master && (isOld || !isLeader())) await this.#stop();
      if (!this.#master && isLeader()) await this.#start(queue.current.number);
    }
  }

  async #stop(): Promise<void> {
    // A master that has not noticed the change keeps running alongside its successor.
    const hasNoticed = this.#dependencies.queue.isCalm || this.#random.next() < 0.3;
    if (!hasNoticed && this.#job === this.#dependencies.queue.current.number) return;
    await this.#master!.stop();
    this.#master = undefined;
  }

  async #start(number: number): Promise<void> {
    const { transport, clock } = this.#environment;
    const { output, cover } = this.#dependencies;
    const outputs = (step: number, steps: number): JobOutput =>
      output.of(number, step, steps, clock);
    this.#job = number;
    try {
      this.#master = await startMaster(
        {
          job: `job-${number}`,
          plan: (step) => this.#plan(number, step),
          heartbeatMs: 100,
          deadAfterMs: 1_500,
          withoutWorkersMs: 8_000,
          tracker: { stalledMs: 8_000, minBackupMs: 300 },
        },
        { transport, clock, journal: this.#checkedJournal(number), output: outputs },
      );
    } catch (error) {
      return this.#failed(number, error);
    }
    const master = this.#master;
    if (master.totals().step > 0) cover("masters restarted in a later step");
    master.result.then(
      (report) => this.#finished(number, report),
      async (error: unknown) => {
        await master.stop();
        if (this.#master === master) this.#master = undefined;
        this.#failed(number, error);
      },
    );
  }

  /** A master appends each input right after its tracker has applied it. */
  #checkedJournal(number: number): JobJournal {
    const journal = this.#dependencies.journal(number);
    const checkFailures = failureChecker();
    return {
      open: () => journal.open(),
      append: (record) => {
        try {
          if (this.#master) {
            checkTrackerInvariants(this.#master.state);
            checkFailures(this.#master.state, record);
          }
        } catch (error) {
          this.#dependencies.output.violation((error as Error).message);
        }
        return journal.append(record);
      },
      close: () => journal.close(),
    };
  }

  async #plan(number: number, step: number): Promise<JobPlan> {
    const { queue, output, hosts, cover } = this.#dependencies;
    const { clock } = this.#environment;
    if (step > 0 && !queue.isCalm && this.#random.next() < 0.05) {
      cover("steps that could not start");
      throw new Error("the step cannot be planned");
    }
    const job = queue.job(number);
    const before = output.of(number, step, job.partitions.length, clock);
    const splits = step === 0 ? job.splits : (await before.previousParts()).map(wordsIn);
    return planOf(job, step, splits, hosts);
  }

  #finished(number: number, report: JobReport): void {
    this.#checkLeftovers(number);
    this.#dependencies.queue.finished(number, report);
  }

  #checkLeftovers(number: number): void {
    const { queue, output } = this.#dependencies;
    const left = output.intermediateSteps(number, queue.job(number).partitions.length);
    if (left.length > 0)
      output.violation(`job ${number} leaves the results of steps ${left.join(" and ")}`);
  }

  #failed(number: number, error: unknown): void {
    const code = error instanceof MapReduceError ? error.code : undefined;
    if (code === "journal-failed") return this.#dependencies.cover("masters whose journal failed");
    if (code === "aborted" || code === "output-failed") return; // Stopped, or retried later.
    this.#checkLeftovers(number);
    this.#dependencies.queue.failed(number, error);
  }
}
