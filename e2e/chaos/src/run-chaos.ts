import { setMaxListeners } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Random, seededRandom, systemClock } from "@quorate/runtime";
import type { Command, FaultName } from "./arguments.ts";
import { ChaosCluster, type Crash } from "./chaos-cluster.ts";
import { ALL_FAULTS } from "./faults/all-faults.ts";
import type { Fault } from "./faults/fault.ts";
import { runNemesis } from "./nemesis.ts";
import type { ProgressListener } from "./progress.ts";
import { withClient } from "./with-client.ts";
import { type HttpResult, HttpWorkload } from "./workloads/http-workload.ts";
import { type KvResult, KvWorkload } from "./workloads/kv-workload.ts";
import { type LiveResult, LiveWorkload } from "./workloads/live-workload.ts";
import { type LockResult, LockWorkload } from "./workloads/lock-workload.ts";
import { type QueueResult, QueueWorkload } from "./workloads/queue-workload.ts";
import type { Workload, WorkloadContext } from "./workloads/workload.ts";

const START_TIMEOUT_MS = 60_000;
/** Number of extra, initially non-voting nodes when the `members` fault is enabled. */
const SPARES = 2;

export interface ChaosResult {
  /** How often each fault was injected. */
  readonly faults: Readonly<Partial<Record<FaultName, number>>>;
  /** Requested faults that this machine cannot inject, with the reason. */
  readonly skipped: Readonly<Partial<Record<FaultName, string>>>;
  readonly crashes: readonly Crash[];
  /** Undefined if this workload was not selected. */
  readonly kv: KvResult | undefined;
  /** Undefined if this workload was not selected. */
  readonly lock: LockResult | undefined;
  /** Undefined if this workload was not selected. */
  readonly live: LiveResult | undefined;
  readonly queue: QueueResult | undefined;
  readonly http: HttpResult | undefined;
}

export interface ChaosDependencies {
  readonly listener: ProgressListener;
  /** Stops the run early. The operations recorded so far are still checked. */
  readonly signal: AbortSignal;
  /** @default ALL_FAULTS */
  readonly faults?: Readonly<Record<FaultName, Fault>>;
  /**
   * Parent of the nodes' temporary directory, which is removed after the run.
   *
   * @default tmpdir()
   */
  readonly directory?: string;
}

/**
 * Runs a cluster with clients under faults, and checks their histories.
 *
 * @throws {KvError} `unavailable` if the cluster does not start.
 * @throws The signal's reason, if it aborts before the cluster has started.
 */
export async function runChaos(
  command: Omit<Command, "history" | "json">,
  { listener, signal, faults: known = ALL_FAULTS, directory: parent = tmpdir() }: ChaosDependencies,
): Promise<ChaosResult> {
  const { supported, skipped } = await selectSupportedFaults(command.faults, known);
  const directory = await mkdtemp(join(parent, "quorate-chaos-"));
  const clusterId = `chaos-${directory.slice(-6)}`;
  const { nodes, consensus, engine, seed } = command;
  const spares = supported.members ? SPARES : 0;
  const cluster = await ChaosCluster.create({
    clusterId,
    consensus,
    engine,
    nodes,
    spares,
    directory,
    queue: command.workloads.includes("queue"),
  });
  const release = (): void => {
    for (const fault of Object.values(supported))
      cluster.nodes.forEach((node) => fault.release?.(node));
  };
  process.on("exit", release);
  const random = seededRandom(seed);
  const workloads = createWorkloads(command.workloads, { cluster, directory, random, listener });
  try {
    listener.onPhase(`starting ${nodes} nodes`);
    for (const fault of Object.values(supported)) {
      await Promise.all(cluster.nodes.map(async (node) => fault.prepare?.(node)));
    }
    await cluster.start();
    const timeoutMs = START_TIMEOUT_MS;
    await withClient(cluster, "starter", (kv) => kv.get("a leader", { timeoutMs, signal }));
    await workloads.http?.start(signal);
    const context = { cluster, directory, random, listener, workloads: Object.values(workloads) };
    const faults = await injectFaults(supported, context, command.minutes, signal);
    listener.onPhase("all faults healed; running final reads and checkers");
    const [kv, lock] = [await workloads.kv?.finish(), await workloads.lock?.finish()];
    const live = await workloads.live?.finish();
    const queue = await workloads.queue?.finish();
    const http = await workloads.http?.finish();
    return { faults, skipped, crashes: cluster.crashes, kv, lock, live, queue, http };
  } finally {
    await Promise.all(Object.values(workloads).map((workload) => workload.stop()));
    await cluster.stop();
    release();
    process.off("exit", release);
    await rm(directory, { recursive: true, force: true });
  }
}

interface RunContext {
  readonly cluster: ChaosCluster;
  readonly directory: string;
  readonly random: Random;
  readonly listener: ProgressListener;
}

function createWorkloads(
  names: Command["workloads"],
  { cluster, directory, random, listener }: RunContext,
): {
  readonly kv?: KvWorkload;
  readonly lock?: LockWorkload;
  readonly live?: LiveWorkload;
  readonly queue?: QueueWorkload;
  readonly http?: HttpWorkload;
} {
  let sequence = 0;
  const onOperation = (): void => listener.onOperation();
  const context: WorkloadContext = {
    cluster,
    directory,
    random,
    now: () => sequence++,
    onOperation,
  };
  return {
    ...(names.includes("kv") && { kv: new KvWorkload(context) }),
    ...(names.includes("lock") && { lock: new LockWorkload(context) }),
    ...(names.includes("live") && { live: new LiveWorkload(context) }),
    ...(names.includes("queue") && { queue: new QueueWorkload(context) }),
    ...(names.includes("http") && { http: new HttpWorkload(context) }),
  };
}

/**
 * Runs the workloads and the nemesis concurrently until the time is up. Returns how often each
 * fault was injected.
 */
async function injectFaults(
  faults: Partial<Record<FaultName, Fault>>,
  {
    cluster,
    random,
    listener,
    workloads,
  }: RunContext & { workloads: readonly Workload<unknown>[] },
  minutes: number,
  signal: AbortSignal,
): Promise<ChaosResult["faults"]> {
  const counts: Partial<Record<FaultName, number>> = {};
  const onFault = (name: FaultName): void => {
    counts[name] = (counts[name] ?? 0) + 1;
    listener.onFault(name);
  };
  const controller = new AbortController();
  setMaxListeners(0, controller.signal); // every client listens to this signal
  const stop = (): void => controller.abort();
  const timer = systemClock.setTimer(minutes * 60_000, stop);
  signal.addEventListener("abort", stop);
  const nemesis = { cluster, faults, random: random.fork("nemesis"), onFault };
  const running = [
    runNemesis(nemesis, controller.signal),
    ...workloads.map((workload) => workload.run(controller.signal)),
  ];
  try {
    await Promise.all(running);
  } finally {
    stop(); // if one task failed, stop the others
    timer.cancel();
    signal.removeEventListener("abort", stop);
    await Promise.allSettled(running);
  }
  return counts;
}

async function selectSupportedFaults(
  names: readonly FaultName[],
  known: Readonly<Record<FaultName, Fault>>,
): Promise<{
  readonly supported: Partial<Record<FaultName, Fault>>;
  readonly skipped: Partial<Record<FaultName, string>>;
}> {
  const supported: Partial<Record<FaultName, Fault>> = {};
  const skipped: Partial<Record<FaultName, string>> = {};
  for (const name of names) {
    const fault = known[name];
    const reason = await fault.unavailable();
    if (reason === undefined) supported[name] = fault;
    else skipped[name] = reason;
  }
  return { supported, skipped };
}
