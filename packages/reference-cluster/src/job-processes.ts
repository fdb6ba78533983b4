/** Runs a MapReduce job on supervised worker processes, any of which may crash. */
import { freePorts, runSupervised, SupervisedProcess } from "@quorate/cluster/internal";
import { CleanupStack, makeDirectories } from "@quorate/runtime/internal";
import {
  clusterJob,
  fileJournal,
  type JobReport,
  type Master,
  startMaster,
  startWorker,
  threadTasks,
} from "@quorate/mapreduce/cluster";
import type { Split } from "@quorate/mapreduce";
import { createTcpTransport, type TcpAddress, type TcpTransport } from "@quorate/transport/tcp";
import { randomUUID } from "node:crypto";
import { rm } from "node:fs/promises";
import { join } from "node:path";

/** Options for `startJob`. */
interface ProcessJobOptions {
  /** The path or URL of the module whose default export is the job. */
  readonly job: URL | string;
  /** The output directory. `<output>-work` holds intermediate files and is deleted afterwards. */
  readonly output: string;
  readonly splits: readonly Split[];
  /** The path of the module that workers run, which calls `runJobWorker`. */
  readonly program: string;
  /** Returns a worker's arguments. */
  readonly args: (start: JobWorkerStart) => readonly string[];
}

/** A running job. */
export interface ProcessJob {
  /** Resolves when the output is complete. Rejects with a `MapReduceError` if the job fails. */
  readonly result: Promise<JobReport>;
  /** Returns the IDs of the workers that are running tasks. */
  busy(): readonly string[];
  /** Kills a worker with SIGKILL. Its tasks are rerun. */
  kill(worker: string): void;
}

/** The startup arguments of a worker process. */
export interface JobWorkerStart {
  readonly workerId: string;
  /** Unique to this run, so that workers of another run cannot connect. */
  readonly clusterId: string;
  /** The addresses of the master and all workers, including this one. */
  readonly peers: Readonly<Record<string, TcpAddress>>;
  /** The worker's own directory for intermediate map output. */
  readonly directory: string;
}

const HOST = "127.0.0.1";
const MASTER = "master";
const WORKERS = 3;
/** Faster than the defaults for a network, so that a killed worker is detected within a second. */
const HEARTBEAT_MS = 100;
const DEAD_AFTER_MS = 1_000;

/** Starts a master in this process and workers in child processes. All stop when the job does. */
export async function startJob(options: ProcessJobOptions): Promise<ProcessJob> {
  const { output } = options;
  const scratch = `${output}-work`;
  const cleanup = new CleanupStack();
  cleanup.add(() => rm(scratch, { recursive: true, force: true }));
  try {
    await makeDirectories(scratch);
    const clusterId = randomUUID();
    const ids = Array.from({ length: WORKERS }, (_, at) => `w${at + 1}`);
    const ports = await freePorts(WORKERS + 1);
    const peers = Object.fromEntries(
      [MASTER, ...ids].map((id) => [id, { host: HOST, port: ports.pop()! }]),
    );
    const workers = ids.map((id) =>
      workerProcess(options, { workerId: id, clusterId, peers, directory: join(scratch, id) }),
    );
    cleanup.add(() => Promise.all(workers.map((worker) => worker.stop())));
    await Promise.all(workers.map((worker) => worker.start()));
    const master = await startJobMaster(options, scratch, { clusterId, peers }, cleanup);
    return {
      result: withCleanup(master.result, cleanup),
      busy: () => ids.filter((id) => isBusy(master, id)),
      kill: (id) => workers.find((worker) => worker.id === id)?.kill(),
    };
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

function workerProcess(
  { program, args }: ProcessJobOptions,
  start: JobWorkerStart,
): SupervisedProcess {
  return new SupervisedProcess({ id: start.workerId, program, args: args(start) });
}

async function startJobMaster(
  { job: module, output: directory, splits }: ProcessJobOptions,
  scratch: string,
  run: Pick<JobWorkerStart, "clusterId" | "peers">,
  cleanup: CleanupStack,
): Promise<Master> {
  const transport = createTransport(MASTER, run);
  cleanup.add(() => transport.stop());
  await transport.start();
  const options = { job: run.clusterId, slots: WORKERS, output: directory, splits };
  const { output, ...job } = clusterJob(module, options);
  const master = await startMaster(
    { ...job, heartbeatMs: HEARTBEAT_MS, deadAfterMs: DEAD_AFTER_MS },
    { transport, journal: fileJournal(join(scratch, "journal")), output },
  );
  cleanup.add(() => master.stop());
  return master;
}

function createTransport(
  nodeId: string,
  { clusterId, peers }: Pick<JobWorkerStart, "clusterId" | "peers">,
): TcpTransport {
  const { port } = peers[nodeId]!;
  return createTcpTransport({ nodeId, clusterId, listen: { port }, peers });
}

async function withCleanup<T>(result: Promise<T>, cleanup: CleanupStack): Promise<T> {
  try {
    return await result;
  } finally {
    await cleanup.run();
  }
}

/** The tracker names a worker by its node ID, "#" and its incarnation. */
function isBusy({ state }: Master, node: string): boolean {
  return state.workers.some(({ id, busy }) => id.startsWith(`${node}#`) && busy > 0);
}

/** Runs a worker in a process that `startJob` started. All of its data can be recomputed. */
export function runJobWorker({ workerId, directory, ...run }: JobWorkerStart): Promise<void> {
  return runSupervised(async () => {
    const transport = createTransport(workerId, run);
    await transport.start();
    const tasks = threadTasks();
    const options = { masters: [MASTER], directory, heartbeatMs: HEARTBEAT_MS };
    const worker = await startWorker(options, { transport, runTask: tasks.runTask });
    return {
      stop: async () => {
        await worker.stop();
        await tasks.stop();
        await transport.stop();
      },
    };
  });
}
