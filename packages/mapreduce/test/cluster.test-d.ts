import { expectTypeOf } from "vitest";
import type {
  JobMetrics,
  Master,
  Worker,
  WorkerMetrics,
  WorkerOptions,
} from "../src/cluster/index.ts";

declare const master: Master;
declare const worker: Worker;
expectTypeOf(master.metrics()).toEqualTypeOf<JobMetrics>();
expectTypeOf(worker.metrics()).toEqualTypeOf<WorkerMetrics>();

export const options: WorkerOptions = { masters: ["m"], directory: "work" };
// @ts-expect-error: `directory` is required.
export const incomplete: WorkerOptions = { masters: ["m"] };
