/**
 * The program of the thread that serves `blockingRead`.
 *
 * @packageDocumentation
 */
import { workerData } from "node:worker_threads";
import { messageOf } from "@quorate/runtime/options/internal";
import {
  HEARTBEAT_MS,
  type RangeRequest,
  type RangeResponse,
  type RequestThreadData,
} from "./blocking-read.ts";
import { bucketNamed } from "./buckets.ts";
import { readRange } from "./read-range.ts";

function serve({ port, signals }: RequestThreadData): void {
  const signal = (): void => {
    Atomics.add(signals, 0, 1);
    Atomics.notify(signals, 0);
  };
  const respond = async ({ bucket, key, range, env }: RangeRequest): Promise<void> => {
    const heartbeat = setInterval(signal, HEARTBEAT_MS);
    try {
      const bytes = await readRange(bucketNamed(bucket, undefined, env), key, range);
      port.postMessage({ bytes } satisfies RangeResponse, [bytes.buffer]);
    } catch (error) {
      port.postMessage({ error: messageOf(error) } satisfies RangeResponse, []);
    }
    clearInterval(heartbeat);
    signal();
  };
  port.on("message", (request: RangeRequest) => void respond(request));
}

const data = workerData as Partial<RequestThreadData> | null;
if (data?.signals) serve(data as RequestThreadData);
