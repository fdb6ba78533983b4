import { pause, type Timer } from "@quorate/runtime";
import { randomId } from "../broker.ts";
import { encodeBatch, type StoredRecord } from "../core/record-batch.ts";
import type { JobState } from "../core/state.ts";
import { requireName } from "../core/topics.ts";
import { hasCode, QueueError, requireInteger } from "../queue-error.ts";
import type { Claim } from "./claim.ts";
import type { LeaderLink } from "./leader-link.ts";
import { type GroupOptions, Membership } from "./membership.ts";
import { type Codec, encodeHeaders, type Message, messageOf, newJobOf } from "./messages.ts";

export interface WorkOptions extends GroupOptions {
  /** Jobs that this worker runs at once; up to 10,000. @default 1 */
  readonly concurrency?: number;
  /** How often a job is begun before it is given up. A process that dies with it has used one. @default 5 */
  readonly attempts?: number;
  /** Before the second attempt; twice as long before each further one, less up to a quarter at random. @default 1_000 */
  readonly backoffMs?: number;
  /** @default 3_600_000 */
  readonly maxBackoffMs?: number;
  /** The topic of the jobs that were given up; made when it is needed. @default the topic's name and `.dead` */
  readonly deadLetters?: string;
}

export interface Job<T> extends Message<T> {
  /** From 1. */
  readonly attempt: number;
  /** Aborts when the worker stops, or the partition is to go to another. To throw then costs no attempt. */
  readonly signal: AbortSignal;
}

export interface Worker extends AsyncDisposable {
  /** Resolves when it has stopped. Rejects when it cannot go on: there is no such topic, say. */
  readonly done: Promise<void>;
  /** Begins no more jobs, and waits for those that run. */
  stop(): Promise<void>;
}

/** Of a partition: jobs that wait for their time. While there are so many, no new one is looked at. */
const MAX_WAITING_JOBS = 250_000;
const MAX_CHANGES = 10_000;
const MAX_ERROR_LENGTH = 4_096;
/** Node has none for more than 24 days. */
const LONGEST_TIMER_MS = 86_400_000;

/** What the partitions of a worker share. */
interface Shop {
  readonly link: LeaderLink;
  readonly topic: string;
  readonly attempts: number;
  readonly deadLetters: string;
  readonly slots: Slots;
  pauseAfter(attempt: number): number;
  run(record: StoredRecord, claim: Claim, attempt: number): unknown;
  warn(warning: Error): void;
}

export function startWorker<T>(
  link: LeaderLink,
  topic: string,
  codec: Codec<T>,
  options: WorkOptions,
  handle: (job: Job<T>) => unknown,
): Worker {
  const {
    concurrency = 1,
    attempts = 5,
    backoffMs = 1_000,
    maxBackoffMs = 3_600_000,
    deadLetters = `${topic}.dead`,
  } = options;
  requireInteger("concurrency", concurrency, 1, MAX_CHANGES);
  requireInteger("attempts", attempts, 1);
  requireInteger("backoffMs", backoffMs, 0);
  requireInteger("maxBackoffMs", maxBackoffMs, 0);
  requireName(deadLetters);
  if (deadLetters === topic)
    throw new QueueError("invalid-option", "deadLetters must be another topic");
  if (typeof handle !== "function")
    throw new QueueError("invalid-option", "work needs a function that does a job");
  const shop: Shop = {
    link,
    topic,
    attempts,
    deadLetters,
    slots: new Slots(concurrency),
    pauseAfter: (attempt) =>
      Math.min(maxBackoffMs, backoffMs * 2 ** Math.min(attempt - 1, 53)) *
      (1 - link.options.random.next() / 4),
    run: (record, { partition, signal }, attempt) =>
      handle({ ...messageOf(record, partition, codec), attempt, signal }),
    warn: (warning) => membership.warn(warning),
  };
  const membership: Membership = new Membership(link, options, {
    topic,
    protocolType: "worker",
    serve: (claim, giveUp) => new PartitionJobs(shop, claim, giveUp).run(),
  });
  const stop = (): Promise<void> => {
    membership.leave();
    return membership.done.catch(() => {}); // `done` tells
  };
  const worker: Worker = {
    done: membership.done.finally(() => link.users.delete(worker)),
    stop,
    [Symbol.asyncDispose]: stop,
  };
  link.users.add(worker);
  return worker;
}

/** The jobs of one partition. The queue knows of each attempt before it begins, and so whoever comes next does. */
class PartitionJobs {
  readonly #shop: Shop;
  readonly #claim: Claim;
  readonly #giveUp: () => void;
  readonly #underWay = new Set<Promise<void>>();
  readonly #timers = new Set<Timer>();
  /** Jobs whose time has come: the attempts so far, by offset. */
  readonly #due = new Map<number, number>();
  #isResuming = false;
  #offset: number;
  /** What the queue is told next, and when it will have been. */
  #changes = new Map<number, JobState | null>();
  #told: Promise<void> = Promise.resolve();
  #willTell = false;
  #failure: unknown;

  constructor(shop: Shop, claim: Claim, giveUp: () => void) {
    this.#shop = shop;
    this.#claim = claim;
    this.#giveUp = giveUp;
    this.#offset = claim.position.offset;
  }

  async run(): Promise<void> {
    for (const [offset, job] of this.#claim.position.jobs ?? []) this.#schedule(offset, job);
    this.#track(this.#takeNew());
    while (this.#underWay.size > 0) await Promise.all(this.#underWay);
    for (const timer of this.#timers) timer.cancel();
    if (this.#failure) throw this.#failure;
  }

  async #takeNew(): Promise<void> {
    const { clock } = this.#shop.link.options;
    const { signal } = this.#claim;
    for await (const { records, next } of this.#claim.pages()) {
      for (const record of records) {
        while (this.#timers.size + this.#due.size >= MAX_WAITING_JOBS && !signal.aborted)
          await pause(clock, 1_000, [signal]);
        if (this.#changes.size >= MAX_CHANGES) await this.#told;
        const job = newJobOf(record);
        const isDue = this.#waitOf(job) <= 0;
        if (isDue && !(await this.#shop.slots.take(signal))) return;
        this.#offset = record.offset + 1;
        if (isDue) this.#track(this.#attempt(record, 1));
        else this.#postpone(record.offset, job);
      }
      if (next === this.#offset) continue;
      this.#offset = next;
      this.#tell();
    }
  }

  /** Their messages are read again, so that a job that waits takes no room. */
  async #resume(): Promise<void> {
    const claim = this.#claim;
    let batch = new Map<number, StoredRecord>();
    for (const [offset, attempts] of this.#takeDue()) {
      if (!batch.has(offset))
        batch = new Map((await claim.read(offset, 1)).records.map((each) => [each.offset, each]));
      const record = batch.get(offset);
      if (!record) {
        claim.missed(offset, offset);
        this.#note(offset, null);
      } else if (attempts >= this.#shop.attempts) {
        await this.#bury(record, attempts, "its worker was gone before it ended");
      } else if (await this.#shop.slots.take(claim.signal)) {
        this.#track(this.#attempt(record, attempts + 1));
      } else return;
    }
    this.#isResuming = false;
  }

  /** In rounds, each in the order of the partition: however many are due, a round reads no batch twice. */
  *#takeDue(): Generator<readonly [offset: number, attempts: number]> {
    while (this.#due.size > 0) {
      for (const job of [...this.#due].toSorted(([a], [b]) => a - b)) {
        this.#due.delete(job[0]);
        yield job;
      }
    }
  }

  /** Has a slot, and gives it back. */
  async #attempt(record: StoredRecord, attempt: number): Promise<void> {
    const shop = this.#shop;
    const { signal } = this.#claim;
    const { offset } = record;
    let reason: unknown;
    try {
      this.#note(offset, [attempt]);
      await this.#told;
      signal.throwIfAborted();
      await shop.run(record, this.#claim, attempt);
      return this.#note(offset, null);
    } catch (error) {
      reason = error;
    } finally {
      shop.slots.giveBack();
    }
    if (signal.aborted) return this.#note(offset, [attempt - 1]);
    if (attempt >= shop.attempts) return this.#bury(record, attempt, reason);
    const delayMs = Math.ceil(shop.pauseAfter(attempt));
    this.#postpone(offset, [
      attempt,
      Math.ceil(shop.link.options.clock.wallTime()) + delayMs,
      delayMs,
    ]);
  }

  async #bury(record: StoredRecord, attempts: number, cause: unknown): Promise<void> {
    const { link, topic, deadLetters } = this.#shop;
    const { lease, partition } = this.#claim;
    const { offset } = record;
    const reason = String(cause).slice(0, MAX_ERROR_LENGTH);
    const origin = `${topic}/${partition}/${offset}`;
    const added = {
      "quorate-origin": origin,
      "quorate-group": lease.group,
      "quorate-attempts": `${attempts}`,
      "quorate-error": reason,
    };
    const batch = encodeBatch([
      { ...record, headers: [...record.headers, ...encodeHeaders(added)] },
    ]);
    await link
      .call("createTopic", { name: deadLetters, id: randomId(link.options.random) })
      .catch((error: unknown) => {
        if (!hasCode(error, "topic-exists")) throw error;
      });
    await link.call("bury", { ...lease, offset, topic: deadLetters, batch });
    this.#shop.warn(
      new Error(
        `job ${origin} is in "${deadLetters}" after attempt ${attempts}: ${JSON.stringify(reason)}`,
        { cause },
      ),
    );
  }

  #postpone(offset: number, job: JobState): void {
    this.#note(offset, job);
    this.#schedule(offset, job);
  }

  #waitOf([, dueAtMs = 0, delayMs = 0]: JobState): number {
    return Math.min(delayMs, dueAtMs - this.#shop.link.options.clock.wallTime());
  }

  #schedule(offset: number, job: JobState, waitMs = this.#waitOf(job)): void {
    const { clock } = this.#shop.link.options;
    if (waitMs > 0) {
      const timer = clock.setTimer(Math.min(waitMs, LONGEST_TIMER_MS), () => {
        this.#timers.delete(timer);
        this.#schedule(offset, job, waitMs - LONGEST_TIMER_MS);
      });
      return void this.#timers.add(timer);
    }
    this.#due.set(offset, job[0]);
    if (this.#isResuming) return;
    this.#isResuming = true;
    this.#track(this.#resume());
  }

  #note(offset: number, job: JobState | null): void {
    this.#changes.set(offset, job);
    this.#tell();
  }

  /** One call at a time, with all that has changed since the last. After one that has failed there is none. */
  #tell(): void {
    if (this.#willTell) return;
    this.#willTell = true;
    this.#told = this.#told.then(() => {
      const jobs = this.#changes;
      this.#changes = new Map();
      this.#willTell = false;
      return this.#claim.advance({ offset: this.#offset, jobs });
    });
    this.#track(this.#told);
  }

  #track(work: Promise<void>): void {
    const ended: Promise<void> = work
      .catch((error: unknown) => {
        this.#failure ??= error;
        this.#giveUp();
      })
      .finally(() => this.#underWay.delete(ended));
    this.#underWay.add(ended);
  }
}

/** A semaphore: first come, first served. */
class Slots {
  readonly #waiting = new Set<() => void>();
  #free: number;

  constructor(count: number) {
    this.#free = count;
  }

  /** False when the signal aborts first. */
  async take(signal: AbortSignal): Promise<boolean> {
    if (signal.aborted) return false;
    if (this.#free > 0) {
      this.#free--;
      return true;
    }
    return new Promise((resolve) => {
      const end = (abort?: Event): void => {
        this.#waiting.delete(end);
        signal.removeEventListener("abort", end);
        resolve(abort === undefined);
      };
      this.#waiting.add(end);
      signal.addEventListener("abort", end);
    });
  }

  giveBack(): void {
    const [next] = this.#waiting;
    if (next) next();
    else this.#free++;
  }
}
