import { is } from "@quorate/runtime/options/internal";
import { ChangeRejected, ClusterError, validate } from "../cluster-error.ts";
import type { CutOffMessage } from "../nodes/known-nodes.ts";
import type { OutageLog } from "./outage-log.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/** The faults that can be injected into a process, and the actions that undo them. */
export const DRILLS = ["kill", "pause", "resume", "cut-off", "reconnect"] as const;
export type Drill = (typeof DRILLS)[number];

type DrillTarget = Pick<SupervisedProcess, "id" | "pid" | "kill" | "pause" | "resume" | "send">;

/**
 * Injects faults into supervised processes. For `cut-off` to work, a process must pass its
 * supervisor's messages to `KnownNodes.onMessage`.
 */
export class Drills {
  readonly #processes: () => readonly DrillTarget[];
  readonly #outages: Pick<OutageLog, "failed" | "returned">;
  /** Active drills by pid, so that a restart clears them. */
  readonly #states = new Map<number, "paused" | "cut off">();

  constructor(
    processes: () => readonly DrillTarget[],
    outages: Pick<OutageLog, "failed" | "returned">,
  ) {
    this.#processes = processes;
    this.#outages = outages;
  }

  /** Whether a process with this id exists. */
  knows(id: string): boolean {
    return this.#processes().some((process) => process.id === id);
  }

  /** Returns the drill that currently affects a running process, if any. */
  stateOf(id: string): "paused" | "cut off" | undefined {
    const pid = this.#processes().find((process) => process.id === id)?.pid;
    return pid === undefined ? undefined : this.#states.get(pid);
  }

  /**
   * @throws {ClusterError} `invalid-option`: unknown drill or process, or `pause` on Windows;
   *   `not-ready`: the process is not running.
   */
  run(drill: Drill, id: string): void {
    validate.argument("drill", drill, is.oneOf(...DRILLS));
    const process = this.#processes().find((each) => each.id === id);
    if (!process) throw new ClusterError("invalid-option", `unknown process ${id}`);
    const { pid } = process;
    if (pid === undefined) throw new ChangeRejected(`${id} is not running`);
    switch (drill) {
      case "kill":
        process.kill();
        return this.#outages.failed(id, "was killed"); // The supervisor reports the restart.
      case "pause":
        process.pause();
        return this.#startOutage(pid, id, "paused");
      case "cut-off":
        process.send({ isCutOff: true } satisfies CutOffMessage);
        return this.#startOutage(pid, id, "cut off");
      case "resume":
      case "reconnect":
        if (drill === "resume") process.resume();
        else process.send({ isCutOff: false } satisfies CutOffMessage);
        if (this.#states.delete(pid)) this.#outages.returned(id);
    }
  }

  #startOutage(pid: number, id: string, state: "paused" | "cut off"): void {
    this.#states.set(pid, state);
    this.#outages.failed(id, `is ${state}`);
  }
}
