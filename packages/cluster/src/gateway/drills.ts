import { is } from "@quorate/runtime/options/internal";
import { ChangeRejected, ClusterError, validate } from "../cluster-error.ts";
import type { CutOffMessage } from "../nodes/known-nodes.ts";
import type { OutageLog } from "./outage-log.ts";
import type { SupervisedProcess } from "../supervisor/supervised-process.ts";

/** The faults that can be injected into a process, and the actions that undo them. */
export const DRILLS = ["kill", "pause", "resume", "cut-off", "reconnect"] as const;
export type Drill = (typeof DRILLS)[number];

/** The faults that last until they are undone. A process can have both. */
const FAULTS = ["paused", "cut off"] as const;
export type Fault = (typeof FAULTS)[number];

type DrillTarget = Pick<
  SupervisedProcess,
  "id" | "pid" | "isUp" | "kill" | "pause" | "resume" | "send"
>;

/**
 * Injects faults into supervised processes. For `cut-off` to work, a process must pass its
 * supervisor's messages to `KnownNodes.onMessage`.
 */
export class Drills {
  readonly #processes: () => readonly DrillTarget[];
  readonly #outages: Pick<OutageLog, "failed" | "returned">;
  /** The faults of each process, with its pid, so that a restart clears them. */
  readonly #faults = new Map<string, { readonly pid: number; readonly all: readonly Fault[] }>();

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

  /** Returns the faults that currently affect a running process. */
  faultsOf(id: string): readonly Fault[] {
    const pid = this.#processes().find((process) => process.id === id)?.pid;
    const faults = this.#faults.get(id);
    return faults && faults.pid === pid ? faults.all : [];
  }

  /**
   * @throws {ClusterError} `invalid-option`: unknown drill or process, or `pause` on Windows;
   *   `not-ready`: the process is not running, or is starting and the drill is not `kill`.
   */
  run(drill: Drill, id: string): void {
    validate.argument("drill", drill, is.oneOf(...DRILLS));
    const process = this.#processes().find((each) => each.id === id);
    if (!process) throw new ClusterError("invalid-option", `unknown process ${id}`);
    const { pid } = process;
    if (pid === undefined) throw new ChangeRejected(`${id} is not running`);
    if (drill === "kill") {
      process.kill();
      this.#faults.delete(id);
      return this.#outages.failed(id, "was killed"); // The supervisor reports the restart.
    }
    // The end of the start would end the outage, although the fault lasts.
    if (!process.isUp) throw new ChangeRejected(`${id} is still starting`);
    const isInjected = drill === "pause" || drill === "cut-off";
    const fault = drill === "pause" || drill === "resume" ? "paused" : "cut off";
    if (fault === "paused") process[isInjected ? "pause" : "resume"]();
    else process.send({ isCutOff: isInjected } satisfies CutOffMessage);
    const before = this.faultsOf(id);
    const all = FAULTS.filter((each) => (each === fault ? isInjected : before.includes(each)));
    this.#faults.set(id, { pid, all });
    if (all.length > 0) this.#outages.failed(id, `is ${all.join(" and ")}`);
    else if (before.length > 0) this.#outages.returned(id);
  }
}
