import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { kafkaSink, kafkaSource } from "../../src/kafka.ts";
import { Broker, BROKERS } from "../connectors/kafka/broker.ts";
import { contentOf } from "../connectors/kafka/topics.ts";

const PARTITIONS = 6;
const KEYS = 60;
const EVENTS = 6_000;
/** An event time far after all others, which closes the last window of each partition. */
const END_MS = 1_000_000;
const context = { id: "out", subtask: 0, subtasks: 1 };

interface Event {
  readonly key: string;
  readonly atMs: number;
  readonly partition: number;
}

describe.each(BROKERS)("a program on three machines with the broker %s", (kind) => {
  let broker: Broker;
  const started: Machine[] = [];
  let directory = "";
  beforeAll(async () => {
    broker = await Broker[kind]();
    directory = await mkdtemp(join(tmpdir(), "quorate-machines-"));
    for (const topic of ["events", "counts", "windows", "totals"])
      await broker.createTopic(topic, PARTITIONS);
  });
  afterAll(async () => {
    for (const machine of started) machine.kill();
    await broker.stop();
    await rm(directory, { recursive: true });
  });

  it("processes each record exactly once although one process is killed and one hangs", async () => {
    const events = Array.from({ length: EVENTS }, (_, at) => eventOf(at));
    await write(events.slice(0, EVENTS / 3));
    // The first has its state in memory, the others on disk.
    started.push(new Machine(broker.address, 100));
    started.push(new Machine(broker.address, 3_000, join(directory, "1")));
    started.push(new Machine(broker.address, 100, join(directory, "2")));
    await Promise.all(started.map((machine) => machine.has(PARTITIONS / 3)));
    await waitForRecords("counts", EVENTS / 3);
    await write(events.slice(EVENTS / 3, (2 * EVENTS) / 3));
    // The second process now has results and records for the others in an open transaction.
    await waitForRecords("counts", EVENTS / 3 + EVENTS / 3 / PARTITIONS, "uncommitted");
    started[1]?.kill();
    await Promise.all([0, 2].map(async (machine) => started[machine]?.has(PARTITIONS / 2)));
    // Another process hangs until its session expires, and then resumes.
    started[2]?.pause();
    await write(events.slice((2 * EVENTS) / 3));
    await started[0]?.has(PARTITIONS);
    await waitForRecords("counts", EVENTS);
    started[2]?.resume();
    await write(Array.from({ length: PARTITIONS }, (_, partition) => endOf(partition)));
    await Promise.all([0, 2].map(async (machine) => started[machine]?.has(PARTITIONS / 2)));
    await waitForRecords("counts", EVENTS + PARTITIONS);

    const windows = windowsOf(events);
    await waitForRecords("windows", windows.length);
    const totals = totalsOf(events);
    await waitForRecords("totals", totals.length);
    // A graceful stop commits all work, without duplicates.
    expect(await started[0]?.stop()).toBe(0);
    await started[2]?.has(PARTITIONS);
    expect(await started[2]?.stop()).toBe(0);
    expect(sorted(await contentOf(broker.address, "counts"))).toEqual(sorted(countsOf(events)));
    expect(sorted(await contentOf(broker.address, "windows"))).toEqual(sorted(windows));
    expect(sorted(await contentOf(broker.address, "totals"))).toEqual(sorted(totals));
  });

  async function write(events: readonly Event[]): Promise<void> {
    const sink = kafkaSink<Event>({
      brokers: [broker.address],
      topic: "events",
      encode: ({ partition, ...event }) => ({ partition, value: JSON.stringify(event) }),
    });
    const writer = await sink.open(context);
    for (let at = 0; at < events.length; at += 50) await writer.write(events.slice(at, at + 50));
    await writer.close?.();
  }

  /** Resolves when a topic has at least this many records. */
  async function waitForRecords(
    topic: string,
    atLeast: number,
    isolation: "committed" | "uncommitted" = "committed",
  ): Promise<void> {
    const options = { brokers: [broker.address], topics: [topic], isolation };
    const source = kafkaSource({ ...options, decode: () => 1 });
    const { signal } = new AbortController();
    let count = 0;
    const reader = await source.open({ ...context, positions: new Map(), signal });
    for await (const { records } of reader) {
      count += records.length;
      if (count >= atLeast) return;
    }
  }
});

/** Each key is in all partitions, and event times increase. */
function eventOf(at: number): Event {
  const key = at % KEYS;
  return { key: `key ${key}`, atMs: at * 7, partition: Math.floor(at / 7) % PARTITIONS };
}

function endOf(partition: number): Event {
  return { key: `end of ${partition}`, atMs: END_MS, partition };
}

function countsOf(events: readonly Event[]): readonly string[] {
  const counts = new Map<string, number>();
  const ends = Array.from({ length: PARTITIONS }, (_, partition) => endOf(partition));
  return [...events, ...ends].map(({ key }) => {
    const count = (counts.get(key) ?? 0) + 1;
    counts.set(key, count);
    return `${key} ${count}`;
  });
}

function windowsOf(events: readonly Event[]): readonly string[] {
  const counts = new Map<string, number>();
  for (const { key, atMs } of events) {
    const window = `${key} in ${Math.floor(atMs / 1_000)}`;
    counts.set(window, (counts.get(window) ?? 0) + 1);
  }
  return [...counts].map(([window, count]) => `${window}: ${count}`);
}

/** The number of keys in each second. */
function totalsOf(events: readonly Event[]): readonly string[] {
  const seconds = windowsOf(events).map((window) => /in (\d+):/.exec(window)![1]!);
  return [...new Set(seconds)].map((second) => {
    return `${second}: ${seconds.filter((one) => one === second).length}`;
  });
}

function sorted(texts: readonly string[]): readonly string[] {
  return texts.toSorted();
}

/** A child process that runs the program. */
class Machine {
  readonly #process: ChildProcess;
  #output = "";
  #partitions = 0;
  #check: () => void = () => {};

  constructor(broker: string, commitEveryMs: number, directory = "") {
    const program = join(import.meta.dirname, "word-program.ts");
    const args = [program, broker, "words", String(commitEveryMs), directory];
    this.#process = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
    this.#process.stdout?.on("data", (chunk: Buffer) => this.#take(String(chunk)));
    this.#process.stderr?.on("data", (chunk: Buffer) => this.#take(String(chunk)));
    this.#process.once("exit", () => this.#check());
  }

  /** Resolves when the process has this many partitions. */
  async has(partitions: number): Promise<void> {
    while (this.#partitions !== partitions) {
      if (this.#process.exitCode !== null) throw new Error(`the process exited: ${this.#output}`);
      await new Promise<void>((resolve) => (this.#check = resolve));
    }
  }

  /** Stops the process gracefully, and returns its exit code. */
  async stop(): Promise<number | null> {
    const exit = once(this.#process, "exit");
    this.#process.kill("SIGTERM");
    const [code] = (await exit) as [number | null];
    if (code !== 0) throw new Error(`the process failed: ${this.#output}`);
    return code;
  }

  pause(): void {
    this.#process.kill("SIGSTOP");
  }

  resume(): void {
    this.#process.kill("SIGCONT");
  }

  /** Simulates a power failure. */
  kill(): void {
    this.#process.kill("SIGKILL");
  }

  #take(text: string): void {
    this.#output = `${this.#output}${text}`.slice(-4_000);
    const [, list] = [...this.#output.matchAll(/^partitions (.*)\n/gm)].at(-1) ?? [];
    if (list !== undefined) this.#partitions = list === "" ? 0 : list.split(",").length;
    this.#check();
  }
}
