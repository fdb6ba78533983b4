/** Lets synchronous code, such as the Parquet decoder, wait for a request of another thread. */
import {
  MessageChannel,
  type MessagePort,
  receiveMessageOnPort,
  Worker,
} from "node:worker_threads";
import type { Environment, ObjectRange } from "@quorate/runtime/s3/internal";
import { threadProgram } from "@quorate/runtime/threads/internal";
import { type S3Path, s3Settings } from "./buckets.ts";

/** The request thread signals this often while it works, and once when it has responded. */
export const HEARTBEAT_MS = 1_000;
/** The thread's death cannot be observed while this one is blocked, but its silence can. */
const MAX_MISSED_HEARTBEATS = 60;

export interface RangeRequest extends S3Path {
  readonly range: ObjectRange;
  readonly env: Environment;
}

export type RangeResponse = { readonly bytes: Uint8Array } | { readonly error: string };

export interface RequestThreadData {
  readonly port: MessagePort;
  /** One counter in shared memory, which is incremented for each heartbeat and each response. */
  readonly signals: Int32Array;
}

let current: (RequestThreadData & { readonly thread: Worker }) | undefined;

export function blockingRead(path: S3Path, range: ObjectRange): Uint8Array {
  const { thread, port, signals } = (current ??= startThread());
  port.postMessage({ ...path, range, env: s3Settings() } satisfies RangeRequest, []);
  for (let missed = 0; missed < MAX_MISSED_HEARTBEATS;) {
    // Read before the port is checked, so that a response in between ends the wait immediately.
    const seen = Atomics.load(signals, 0);
    const response = receiveMessageOnPort(port)?.message as RangeResponse | undefined;
    if (response && "bytes" in response) return response.bytes;
    if (response) throw new Error(response.error);
    missed = Atomics.wait(signals, 0, seen, HEARTBEAT_MS) === "timed-out" ? missed + 1 : 0;
  }
  current = undefined;
  void thread.terminate();
  throw new Error("the thread that sends requests to S3 does not respond");
}

function startThread(): RequestThreadData & { readonly thread: Worker } {
  const { program, options } = threadProgram(import.meta.url, {
    source: "./request-thread.ts",
    built: "./s3/request-thread.js",
    createError: (message) => new Error(message),
  });
  const { port1, port2: port } = new MessageChannel();
  const signals = new Int32Array(new SharedArrayBuffer(4));
  const workerData: RequestThreadData = { port, signals };
  // A flag of the process, such as --input-type, could keep the thread from starting.
  const thread = new Worker(program, {
    execArgv: [],
    ...options,
    workerData,
    transferList: [port],
  });
  thread.unref();
  // The read that waited for it has reported the failure.
  thread.on("error", () => {});
  return { thread, port: port1, signals };
}
