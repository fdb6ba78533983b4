import { ClusterError } from "../cluster-error.ts";
import type { CutOffMessage } from "../nodes/known-nodes.ts";
import type { OutageLog } from "./outage-log.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/** What can be done to a process, to see what becomes of its cluster. */
export const DRILLS = ["kill", "pause", "resume", "cut-off", "reconnect"] as const;
export type Drill = (typeof DRILLS)[number];

type Drilled = Pick<SupervisedProcess, "id" | "pid" | "kill" | "pause" | "resume" | "tell">;

/**
 * Faults on purpose: they do to processes what happens to them anyway. To be cut off, a process has to pass what it
 * is told to `KnownNodes.told`.
 */
export class Drills {
  readonly #processes: () => readonly Drilled[];
  readonly #outages: Pick<OutageLog, "failed" | "returned">;
  /** By the process that it was done to: one that was started again is as any other. */
  readonly #states = new Map<number, "paused" | "cut off">();

  constructor(
    processes: () => readonly Drilled[],
    outages: Pick<OutageLog, "failed" | "returned">,
  ) {
    this.#processes = processes;
    this.#outages = outages;
  }

  knows(id: string): boolean {
    return this.#processes().some((process) => process.id === id);
  }

  /** Undefined of a process that is left alone, or does not run. */
  stateOf(id: string): "paused" | "cut off" | undefined {
    const pid = this.#processes().find((process) => process.id === id)?.pid;
    return pid === undefined ? undefined : this.#states.get(pid);
  }

  /** @throws {ClusterError} `invalid-option`: there is no such process; `not-ready`: it does not run. */
  run(drill: Drill, id: string): void {
    const process = this.#processes().find((each) => each.id === id);
    if (!process) throw new ClusterError("invalid-option", `there is no process ${id}`);
    const { pid } = process;
    if (pid === undefined) throw new ClusterError("not-ready", `${id} does not run`);
    switch (drill) {
      case "kill":
        process.kill();
        return this.#outages.failed(id, "was killed"); // its supervisor tells the rest
      case "pause":
        process.pause();
        return this.#away(pid, id, "paused");
      case "cut-off":
        process.tell({ isCutOff: true } satisfies CutOffMessage);
        return this.#away(pid, id, "cut off");
      case "resume":
      case "reconnect":
        if (drill === "resume") process.resume();
        else process.tell({ isCutOff: false } satisfies CutOffMessage);
        if (this.#states.delete(pid)) this.#outages.returned(id);
    }
  }

  #away(pid: number, id: string, state: "paused" | "cut off"): void {
    this.#states.set(pid, state);
    this.#outages.failed(id, `is ${state}`);
  }
}
