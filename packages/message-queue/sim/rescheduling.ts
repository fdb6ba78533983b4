// Two clients replace the same jobs while all wall clocks advance by weeks, and the workers of two
// groups fail, stop and die. Both groups must run the last stored version of each job, and no other.
// One job is published repeatedly without `replace`, and must keep its ID for as long as it waits.
import { integerBetween, pause, pick } from "@quorate/runtime";
import type { NodeEnvironment, SimulatedNode, SwarmContext } from "@quorate/simulation";
import { withoutFrames } from "@quorate/test-kit/without-frames";
import assert from "node:assert/strict";
import type { MessageQueue, QueueClient } from "../src/index.ts";
import { collect, persistently } from "./persistent-calls.ts";

const TOPIC = "reminders";
const GROUPS = ["mail", "push"];
const DAY_MS = 86_400_000;
/** The number of days that pass while jobs are replaced. */
const DAYS = 28;
/** These jobs outlive their windows, and are not due until the replacements have ended. */
const DISTANT_IDS = Array.from({ length: 8 }, (_, index) => `distant ${index}`);

type Connect = (environment: NodeEnvironment) => Promise<QueueClient>;

export class Rescheduling {
  readonly #context: SwarmContext<MessageQueue>;
  readonly #connect: Connect;
  readonly #workers: SimulatedNode[];
  /** The version that has run, and the groups that ran it, by job ID. */
  readonly #runs = new Map<string, { readonly version: number; readonly groups: Set<string> }>();
  /** The job ID of each version that was acknowledged as stored. */
  readonly #acknowledged = new Map<number, string>();
  #versions = 0;
  #day = 0;
  /** The first acknowledgement of the repeated job. */
  #repeated: { readonly location: string; readonly day: number } | undefined;

  constructor(context: SwarmContext<MessageQueue>, connect: Connect, ordered: boolean) {
    this.#context = context;
    this.#connect = connect;
    this.#workers = GROUPS.map((group) =>
      context.world.node(group, (environment) => this.#work(environment, ordered)),
    );
  }

  /** Resolves when all jobs have run and have been verified. */
  async run(app: SimulatedNode, environment: NodeEnvironment): Promise<void> {
    const { clock, random } = environment;
    const queue = await this.#connect(environment);
    const settings = { partitions: integerBetween(random, 1, 2), groups: GROUPS };
    await persistently(() => queue.createTopic(TOPIC, settings));
    // A simulated clock can start before 1970, which the table of job IDs cannot store.
    for (const node of [app, ...this.#context.nodes]) node.jumpWallClock(DAY_MS);
    const skipDays = (days: number): void => {
      for (const node of [app, other, ...this.#context.nodes]) node.jumpWallClock(days * DAY_MS);
    };
    const passWeeks = async (): Promise<void> => {
      for (; this.#day < DAYS; this.#day++) {
        await pause(clock, 600, []);
        skipDays(1);
        const worker = pick(random, this.#workers);
        if (worker.state === "down") await worker.start();
        else if (random.next() < 0.1) worker.kill();
        else if (random.next() < 0.2) await worker.stop();
      }
    };
    let replacing: Promise<void> | undefined;
    const other = this.#context.world.node("other", async (each) => {
      replacing = this.#replace(await this.#connect(each), each);
    });
    other.jumpWallClock(DAY_MS);
    await other.start();
    await Promise.all([passWeeks(), replacing, this.#replace(queue, environment)]);
    skipDays(3 * DAYS);
    // The leader waits on its monotonic clock, and compares the due times again when a worker joins.
    for (const worker of this.#workers) {
      if (worker.state !== "down") await worker.stop();
      await worker.start();
    }
    for (const group of GROUPS) {
      while ((await persistently(() => queue.lag(group))).some(({ lag }) => lag !== 0))
        await pause(clock, 500, []);
    }
    await this.#verify(queue);
  }

  async #replace(queue: QueueClient, { clock, random }: NodeEnvironment): Promise<void> {
    const topic = queue.topic<number>(TOPIC);
    const replace = async (
      jobId: string,
      delayMs: number,
      deduplicateForMs: number,
    ): Promise<boolean> => {
      const key = /[02468]$/.test(jobId) && { key: "even" };
      const message = { jobId, delayMs, deduplicateForMs, replace: true, ...key };
      for (;;) {
        const value = this.#versions++;
        const outcome = await topic.publish({ ...message, value });
        if (outcome.kind !== "committed") continue;
        this.#context.operations++;
        if (outcome.replaced) this.#context.cover("replaced jobs");
        if (outcome.duplicate) this.#context.cover("replacements after the start");
        else this.#acknowledged.set(value, jobId);
        return !outcome.duplicate;
      }
    };
    while (this.#day < DAYS) {
      const [isStored] = await Promise.all([
        replace(pick(random, DISTANT_IDS), 2 * DAYS * DAY_MS, pick(random, [1, DAY_MS])),
        ...[0, integerBetween(random, 0, 6)].map((age) =>
          replace(`near ${this.#day - age}`, pick(random, [0, 300, 7 * DAY_MS]), 365 * DAY_MS),
        ),
      ]);
      assert(isStored, "a job that is not due cannot be replaced");
      await this.#publishAgain(queue);
      const jobId = pick(random, [...this.#acknowledged.values()]);
      const job = await persistently(() => topic.jobs({ group: pick(random, GROUPS) }).get(jobId));
      assert(DISTANT_IDS.includes(jobId) ? job?.state === "delayed" : job, `${jobId} is not found`);
      await pause(clock, 800 * random.next(), []);
    }
  }

  async #publishAgain(queue: QueueClient): Promise<void> {
    const message = { value: this.#versions++, jobId: "repeated", delayMs: 2 * DAYS * DAY_MS };
    const outcome = await queue.topic<number>(TOPIC).publish(message);
    if (outcome.kind !== "committed") return;
    const location = `${outcome.partition}/${outcome.offset}`;
    const first = (this.#repeated ??= { location, day: this.#day });
    assert(location === first.location, "a waiting job has lost its ID");
    if (this.#day > first.day + 1) this.#context.cover("duplicates after the window");
  }

  async #work(environment: NodeEnvironment, ordered: boolean): Promise<QueueClient> {
    const { name: group, clock, random } = environment;
    const { world } = this.#context;
    const queue = await this.#connect(environment);
    const timeouts = { backoffMs: 500, stopTimeoutMs: 100, sessionTimeoutMs: 3_000 };
    const worker = queue.topic<number>(TOPIC).work(
      {
        group,
        ...(!ordered && { ordered }),
        concurrency: 4,
        attempts: 100,
        onWarning: () => {},
        ...timeouts,
      },
      async ({ jobId = "", value, attempt }) => {
        const run = this.#runs.get(jobId) ?? { version: value, groups: new Set() };
        this.#runs.set(jobId, run);
        run.groups.add(group);
        if (run.version !== value) world.fail(new Error(`two versions of ${jobId} have run`));
        await pause(clock, 400 * random.next(), []);
        if (attempt === 1 && random.next() < 0.3) throw withoutFrames(new Error("failed"));
      },
    );
    worker.done.catch((error: unknown) => world.fail(error));
    return queue;
  }

  async #verify(queue: QueueClient): Promise<void> {
    const messages = await collect(() => queue.topic<number>(TOPIC).read());
    const stored = new Set(messages.map(({ value }) => value));
    assert.equal(stored.size, messages.length, "a version is stored twice");
    for (const version of this.#acknowledged.keys())
      assert(stored.has(version), "a version is lost");
    const last = messages.map(
      ({ jobId, value }) => [jobId, { version: value, groups: new Set(GROUPS) }] as const,
    );
    assert.deepEqual(this.#runs, new Map(last), "a group has not run the last version of a job");
  }
}
