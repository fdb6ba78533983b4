import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { Broker } from "../connectors/kafka/broker.ts";
import { contentOf, fill } from "../connectors/kafka/topics.ts";

/** The join holds 6,000 views at a time, which is more than the 1 MiB of a message. */
const VIEWS_PER_ROUND = 3_000;
const VIEW_INTERVAL_MS = 100;
const INTERVAL_MS = 600_000;
/** The timeout catches hangs only. */
const WAIT = { timeout: 120_000, interval: 300 };

let broker: Broker;
beforeAll(async () => {
  broker = await Broker.start();
  for (const topic of ["views", "purchases", "joined"]) await broker.createTopic(topic, 1);
});
afterAll(() => broker.stop());

function start(directory: string | undefined): ChildProcess {
  const program = join(import.meta.dirname, "busy-program.ts");
  const args = [program, broker.address, directory ?? ""];
  const child = spawn(process.execPath, args, { stdio: "inherit" });
  onTestFinished(() => void child.kill("SIGKILL"));
  return child;
}

it("a join with a busy key emits each result once through kills, in memory and on disk", async () => {
  const directory = await mkdtemp(join(tmpdir(), "quorate-busy-"));
  onTestFinished(() => rm(directory, { recursive: true, maxRetries: 3 }));
  const { address } = broker;
  const expected: string[] = [];
  const places = [undefined, directory, undefined, directory];
  for (const [round, place] of places.entries()) {
    const views = Array.from({ length: VIEWS_PER_ROUND }, (_, at) => {
      const id = round * VIEWS_PER_ROUND + at;
      return JSON.stringify({ id, atMs: id * VIEW_INTERVAL_MS, agent: "x".repeat(200) });
    });
    await fill(address, "views", views);
    const end = (round + 1) * VIEWS_PER_ROUND;
    const atMs = end * VIEW_INTERVAL_MS - 1;
    await fill(address, "purchases", [JSON.stringify({ id: round, atMs })]);
    const first = Math.max(0, end - INTERVAL_MS / VIEW_INTERVAL_MS);
    for (let id = first; id < end; id++) expected.push(`${id} ${round}`);
    const child = start(place);
    // The kill may hit the commit of these results, or follow it.
    const isolation = round % 2 === 0 ? "committed" : "uncommitted";
    await expect
      .poll(() => contentOf(address, "joined", isolation), WAIT)
      .toContain(expected.at(-1));
    child.kill("SIGKILL");
    await once(child, "exit");
  }
  await fill(address, "views", ['{"id":-1,"atMs":5000000}', '{"id":-2,"atMs":9000000}']);
  await fill(address, "purchases", ['{"id":-1,"atMs":8000000}']);
  start(directory);
  await expect.poll(() => contentOf(address, "joined"), WAIT).toContain("-1 undefined");
  const joined = await contentOf(address, "joined");
  expect(joined.toSorted()).toEqual([...expected, "-1 undefined"].toSorted());
});
