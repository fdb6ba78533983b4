/**
 * The program of each worker thread.
 *
 * @packageDocumentation
 */
import { type MessagePort, parentPort, workerData } from "node:worker_threads";
import { systemClock } from "@quorate/runtime";
import { forwardLogs } from "@quorate/runtime/threads/internal";
import { taskError } from "../task/task-error.ts";
import { TaskMemory } from "../sort/task-memory.ts";
import type { TaskProgress } from "../task/task.ts";
import { assignmentRunner, type RunAssignment } from "./assignment-runner.ts";
import { JobModules } from "./job-modules.ts";
import { type JobReference, loadReferenced } from "./job-reference.ts";
import { loadRelease, requireVersion } from "./job-version.ts";
import {
  sentError,
  type ThreadData,
  type ThreadMessage,
  type ThreadRequest,
} from "./thread-messages.ts";
import type { Assignment } from "./worker.ts";

/** The minimum interval between progress messages. */
const PROGRESS_INTERVAL_MS = 100;

/** Loads the job immediately, and then runs the assignments that arrive on the port. */
function serve(port: MessagePort, data: ThreadData): void {
  const { job, memoryBytes, options, forwardsLogs, maxLeftoverBytes } = data;
  const send = (message: ThreadMessage): void => port.postMessage(message);
  if (forwardsLogs) forwardLogs((line) => send({ kind: "log", line }));
  const memory = new TaskMemory();
  let modules: JobModules | undefined;
  /** The URL from which the job was loaded. After a deployment, `loadRelease` may try several. */
  let release: string | undefined;
  const load = async (reference: JobReference): Promise<RunAssignment> => {
    const loaded = await loadReferenced(reference);
    requireVersion(release!, job.version);
    return assignmentRunner(loaded, memory);
  };
  /** Loads a chain's next step under a new URL, so that it gets fresh module-level state. */
  const reload = async (reference: JobReference): Promise<RunAssignment> => {
    try {
      const reloaded = await load({ ...reference, module: modules!.nextUrl() });
      send({ kind: "reloaded" });
      return reloaded;
    } catch {
      // A new thread takes over the assignment, and reports the error if it also gets it.
      send({ kind: "reload-failed" });
      return new Promise(() => {});
    }
  };
  let runner = loadRelease(job.module, job.version, (url) => {
    // `maxLeftoverBytes` is set if steps may share a thread. A second URL means that a load has
    // failed, and such a thread is not reused.
    const isReusable = maxLeftoverBytes && release === undefined;
    modules = isReusable ? new JobModules(url, maxLeftoverBytes) : undefined;
    release = url;
    return load({ ...job, module: url });
  });
  runner.catch(() => {}); // The first assignment reports the error.
  const run = async (assignment: Assignment): Promise<void> => {
    try {
      const runAssignment = await runner;
      const progress = new ThrottledProgress((done) => send({ kind: "progress", done }));
      const report = await runAssignment(assignment, {
        memoryBytes,
        options,
        onProgress: (done) => progress.add(done),
        onLargeGroup: (key) => send({ kind: "large-group", key }),
      });
      progress.flush();
      send({ kind: "done", report, canReload: modules?.canReload() ?? false });
    } catch (error) {
      send({ kind: "failed", error: sentError(taskError(error)) });
    }
  };
  port.on("message", (request: ThreadRequest) => {
    if ("work" in request) void run(request);
    else runner = reload(request);
  });
}

class ThrottledProgress {
  readonly #report: (done: TaskProgress) => void;
  #records = 0;
  #bytes = 0;
  #reportedAtMs = systemClock.now();

  constructor(report: (done: TaskProgress) => void) {
    this.#report = report;
  }

  add({ records, bytes }: TaskProgress): void {
    this.#records += records;
    this.#bytes += bytes;
    if (systemClock.now() - this.#reportedAtMs >= PROGRESS_INTERVAL_MS) this.flush();
  }

  flush(): void {
    this.#report({ records: this.#records, bytes: this.#bytes });
    this.#records = this.#bytes = 0;
    this.#reportedAtMs = systemClock.now();
  }
}

// This module is the program of a worker thread. In the main thread, it does nothing.
if (parentPort) serve(parentPort, workerData as ThreadData);
