/**
 * MapReduce on the processes of a cluster: workers that are supervised, of which any may die.
 *
 * @packageDocumentation
 */
import { CleanupStack, makeDirectories } from "@quorate/runtime";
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
import { freePorts } from "./free-ports.ts";
import { SupervisedProcess } from "./supervised-process.ts";
import { runSupervised } from "./supervised-program.ts";

/** Which job runs, and on how many processes. */
export interface ProcessJobOptions {
  /** Of the module whose default export is the job. */
  readonly job: URL | string;
  /** Where its output comes to be; other than its input, in a folder that is made for it alone. */
  readonly output: string;
  /** @default those of the job's input */
  readonly splits?: readonly Split[];
  /** @default 3 */
  readonly workers?: number;
  /** The path of the module that workers run, which calls `runJobWorker`. */
  readonly program: string;
  /** @default one argument: what `runJobWorker` is given, as JSON */
  readonly args?: (start: JobWorkerStart) => readonly string[];
}

/** A job under way. */
export interface ProcessJob {
  /** Resolves when the output is complete. @throws {MapReduceError} as a rejection: why it is not. */
  readonly result: Promise<JobReport>;
  /** The workers that have tasks at this moment. */
  busy(): readonly string[];
  /** Ends the process of a worker with SIGKILL: others do its work. */
  kill(worker: string): void;
}

/** What the process of a worker is told. */
export interface JobWorkerStart {
  readonly workerId: string;
  /** Of this run alone: nobody else's worker gets in, whatever port it had. */
  readonly clusterId: string;
  /** Where the master and all workers listen, itself included. */
  readonly peers: Readonly<Record<string, TcpAddress>>;
  /** Its own, for what goes from map to reduce. */
  readonly folder: string;
}

const HOST = "127.0.0.1";
const MASTER = "master";
const DEFAULT_WORKERS = 3;
/** More often than between machines: a worker that was killed is noticed after a second. */
const HEARTBEAT_MS = 100;
const DEAD_AFTER_MS = 1_000;

/** Starts workers in processes of their own, and a master here; all of them end with the job. */
export async function startJob(options: ProcessJobOptions): Promise<ProcessJob> {
  const { output, workers: count = DEFAULT_WORKERS } = options;
  const scratch = `${output}-work`;
  const cleanup = new CleanupStack();
  cleanup.add(() => rm(scratch, { recursive: true, force: true }));
  try {
    await makeDirectories(scratch);
    const clusterId = randomUUID();
    const ids = Array.from({ length: count }, (_, at) => `w${at + 1}`);
    const ports = await freePorts(count + 1);
    const peers = Object.fromEntries(
      [MASTER, ...ids].map((id) => [id, { host: HOST, port: ports.pop()! }]),
    );
    const workers = ids.map((id) =>
      workerProcess(options, { workerId: id, clusterId, peers, folder: join(scratch, id) }),
    );
    cleanup.add(() => Promise.all(workers.map((worker) => worker.stop())));
    await Promise.all(workers.map((worker) => worker.start()));
    const master = await startMasterOf(options, scratch, { clusterId, peers }, cleanup);
    return {
      result: untilEnded(master.result, cleanup),
      busy: () => ids.filter((id) => isBusy(master, id)),
      kill: (id) => workers.find((worker) => worker.id === id)?.kill(),
    };
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

function workerProcess(
  { program, args = (start) => [JSON.stringify(start)] }: ProcessJobOptions,
  start: JobWorkerStart,
): SupervisedProcess {
  return new SupervisedProcess({ id: start.workerId, program, args: args(start) });
}

async function startMasterOf(
  { job: module, output: folder, splits, workers: slots = DEFAULT_WORKERS }: ProcessJobOptions,
  scratch: string,
  run: Pick<JobWorkerStart, "clusterId" | "peers">,
  cleanup: CleanupStack,
): Promise<Master> {
  const transport = transportOf(MASTER, run);
  cleanup.add(() => transport.stop());
  await transport.start();
  const options = { job: run.clusterId, slots, output: folder, ...(splits && { splits }) };
  const { output, ...job } = clusterJob(module, options);
  const master = await startMaster(
    { ...job, heartbeatMs: HEARTBEAT_MS, deadAfterMs: DEAD_AFTER_MS },
    { transport, journal: fileJournal(join(scratch, "journal")), output },
  );
  cleanup.add(() => master.stop());
  return master;
}

function transportOf(
  nodeId: string,
  { clusterId, peers }: Pick<JobWorkerStart, "clusterId" | "peers">,
): TcpTransport {
  const { port } = peers[nodeId]!;
  return createTcpTransport({ nodeId, clusterId, listen: { port }, peers });
}

async function untilEnded<T>(result: Promise<T>, cleanup: CleanupStack): Promise<T> {
  try {
    return await result;
  } finally {
    await cleanup.run();
  }
}

/** A worker's name in the tracker is its node's and that of its life. */
function isBusy({ state }: Master, node: string): boolean {
  return state.workers.some(({ id, busy }) => id.startsWith(`${node}#`) && busy > 0);
}

/** The life of a worker, in a process that `startJob` starts. It keeps nothing that others could not do again. */
export function runJobWorker({ workerId, folder, ...run }: JobWorkerStart): Promise<void> {
  return runSupervised(async () => {
    const transport = transportOf(workerId, run);
    await transport.start();
    const tasks = threadTasks();
    const options = { masters: [MASTER], folder, heartbeatMs: HEARTBEAT_MS };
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
