import { ClusterError } from "@quorate/cluster";
import { EXIT_INTERRUPTED, stopSignal } from "@quorate/cluster/internal";
import { rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { clearLine, cursorTo } from "node:readline";
import { acceptanceRun } from "../acceptance/acceptance-run.ts";
import { asJson, asTable, isPassed } from "../acceptance/result.ts";
import { clusterOptions, type StartCluster, type UpOptions } from "./up.ts";
import type { RunningCluster } from "../running-cluster.ts";
import { firstOrders, readOrderFile } from "../load/order-generator.ts";
import type { OrderRequest } from "../orders.ts";

const EXIT_CHECK_FAILED = 1;
/** With fewer orders, there is no load during which a leader could be killed. */
const MIN_ORDERS = 10;
const EXIT_DELAY_MS = 1_000;
const BAR_WIDTH = 40;

/**
 * Runs `quorate up --once`: one acceptance run. Prints the result, and sets exit code 1 if a check
 * fails.
 */
export async function upOnce(options: UpOptions, startCluster: StartCluster): Promise<void> {
  const requests = await ordersOf(options);
  const stop = stopSignal();
  const data = options.data ?? (await mkdtemp(join(tmpdir(), "quorate-")));
  const clear = (): void => rmSync(data, { recursive: true, force: true });
  // An exit handler also runs when a second signal forces the process to exit.
  if (options.data === undefined) process.once("exit", clear);
  const cluster = await startCluster(clusterOptions({ port: 0, ...options }, data));
  try {
    await Promise.race([report(cluster, requests, options), stop.received]);
  } catch (error) {
    await cluster.stop();
    // After a failure, the run's callers keep retrying. The delay lets the command print the error.
    setTimeout(() => process.exit(), EXIT_DELAY_MS).unref();
    throw error;
  }
  await cluster.stop();
  // An interrupted run still has requests in flight, which would keep the process alive.
  if (stop.isReceived) process.exit(EXIT_INTERRUPTED);
  stop.ignore();
}

async function ordersOf({ input, orders, seed }: UpOptions): Promise<OrderRequest[]> {
  const requests = input === undefined ? firstOrders(seed, orders) : await readOrderFile(input);
  if (requests.length >= MIN_ORDERS) return requests;
  throw new ClusterError("invalid-option", `--once needs at least ${MIN_ORDERS} orders`);
}

async function report(
  cluster: RunningCluster,
  requests: readonly OrderRequest[],
  { concurrency: callers, data, json }: UpOptions,
): Promise<void> {
  const { stderr } = process;
  const progress = (placed: number): void => {
    if (!stderr.isTTY) return;
    cursorTo(stderr, 0);
    stderr.write(progressBar(placed, requests.length));
  };
  // `drains` lets the run replace a node permanently, so it needs a temporary data directory.
  const drains = data === undefined;
  const result = await acceptanceRun(cluster, requests, { callers, drains, progress });
  if (stderr.isTTY) clearLine(stderr, 0, () => cursorTo(stderr, 0));
  process.stdout.write(`${json ? asJson(result) : asTable(result)}\n`);
  if (!isPassed(result)) process.exitCode = EXIT_CHECK_FAILED;
}

function progressBar(done: number, of: number): string {
  const filled = Math.floor((BAR_WIDTH * done) / of);
  const bar = "█".repeat(filled) + "░".repeat(BAR_WIDTH - filled);
  return `orders ${bar} ${done.toLocaleString("en")} of ${of.toLocaleString("en")}`;
}
