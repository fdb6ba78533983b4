import { join } from "node:path";
import { type Clock, systemClock } from "@quorate/runtime";
import {
  type ProcessEvent,
  type ProcessOptions,
  SupervisedProcess,
} from "../src/supervisor/supervised-process.ts";

const WORKER = join(import.meta.dirname, "worker.js");
export const started: SupervisedProcess[] = [];

export function supervise(
  args: ProcessOptions["args"],
  { clock = systemClock, ...options }: Partial<ProcessOptions> & { readonly clock?: Clock } = {},
): SupervisedProcess {
  const own = { id: "w1", program: WORKER, args, nodeFlags: [], ...options };
  const worker = new SupervisedProcess(own, { clock });
  started.push(worker);
  return worker;
}

export function next(worker: SupervisedProcess, kind: ProcessEvent["kind"]): Promise<ProcessEvent> {
  return new Promise((resolve) => {
    const end = worker.onEvent((event) => {
      if (event.kind !== kind) return;
      end();
      resolve(event);
    });
  });
}
