import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { kafkaSource } from "../../src/kafka.ts";
import type { Broker } from "../../test/connectors/kafka/broker.ts";
import { contentOf } from "../../test/connectors/kafka/topics.ts";
import type { Backlog } from "./views.ts";

export interface Usage {
  /** Time from the first message that the process read until its last count was committed. */
  readonly seconds: number;
  /** CPU time of all its threads, including startup. */
  readonly cpuSeconds: number;
  readonly peakRssMegabytes: number;
}

/** Only detects a hang. */
const DEADLINE_MS = 1_200_000;
/** The unit of CPU time in `/proc`. */
const TICKS_PER_SECOND = 100;

/**
 * Runs a counting program until it has committed all counts of the backlog, and then deletes its
 * topics. Rejects if the process exits early or a count is wrong.
 */
export async function runCounter(
  broker: Broker,
  backlog: Backlog,
  application: string,
  [command, ...args]: readonly string[],
): Promise<Usage> {
  const topic = `${application}-counts`;
  await broker.createTopic(topic, backlog.partitions);
  const child = spawn(command!, args, {
    stdio: ["ignore", "pipe", "inherit"],
    timeout: DEADLINE_MS,
    killSignal: "SIGKILL",
  });
  const exit = new AbortController();
  const exited = once(child, "exit").finally(() => exit.abort());
  let startedAtMs = NaN;
  child.stdout.once("data", () => (startedAtMs = performance.now()));
  let usage: Usage;
  try {
    await waitForMessages(broker, topic, backlog.counts.size, exit.signal);
    usage = { seconds: (performance.now() - startedAtMs) / 1_000, ...usageOf(child.pid!) };
  } finally {
    child.kill();
    await exited;
  }
  checkCounts(application, await contentOf(broker.address, topic), backlog.counts);
  const topics = await broker.admin.listTopics();
  await broker.admin.deleteTopics({
    topics: topics.filter((name) => name.startsWith(`${application}-`)),
  });
  return usage;
}

async function waitForMessages(
  { address }: Broker,
  topic: string,
  count: number,
  signal: AbortSignal,
): Promise<void> {
  const source = kafkaSource({ brokers: [address], topics: [topic], decode: () => 0 });
  const context = { id: topic, subtask: 0, subtasks: 1, positions: new Map(), signal };
  let seen = 0;
  for await (const { records } of await source.open(context)) {
    seen += records.length;
    if (seen >= count) return;
  }
  throw new Error(`the process exited after ${seen} of ${count} messages in ${topic}`);
}

function usageOf(pid: number): Omit<Usage, "seconds"> {
  // The fields after the command's name start with the third; utime and stime are 14 and 15.
  const fields = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ").at(-1)!.split(" ");
  const [, peakKibibytes] = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))!;
  return {
    cpuSeconds: (Number(fields[11]) + Number(fields[12])) / TICKS_PER_SECOND,
    peakRssMegabytes: (Number(peakKibibytes) * 1_024) / 1e6,
  };
}

function checkCounts(name: string, found: readonly string[], expected: ReadonlySet<string>): void {
  const right = new Set(found.filter((count) => expected.has(count))).size;
  if (right === expected.size && right === found.length) return;
  throw new Error(
    `${name} wrote ${found.length} counts, and ${right} of the ${expected.size} expected ones`,
  );
}
