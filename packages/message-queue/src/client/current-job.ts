/** Tracks the job whose handler is running, so that it can pass its ID on to its next run. */
import { AsyncLocalStorage } from "node:async_hooks";
import type { StoredAt } from "../core/job-ids.ts";
import type { Message } from "./messages.ts";

const current = new AsyncLocalStorage<{ topic: string; jobId: string; location: StoredAt }>();

/** Calls the handler of a job. */
export function runAsJob<T>(topic: string, job: Message<unknown>, handle: () => T): T {
  const { jobId, partition, offset } = job;
  if (jobId === undefined) return handle();
  return current.run({ topic, jobId, location: [partition, offset] }, handle);
}

/** Returns the job whose handler is the caller, if it has this topic and this ID. */
export function predecessorOf(topic: string, jobId: string): StoredAt | null {
  const job = current.getStore();
  return job?.topic === topic && job.jobId === jobId ? job.location : null;
}
