import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import type { TcpAddress } from "@quorate/transport/tcp";
import type { JobReport } from "../../src/cluster/index.ts";

/** A message from `worker-process.ts` or `master-process.ts`. */
export interface FromChild {
  readonly address?: TcpAddress;
  /** The step that the child has reached. It waits for permission to continue. */
  readonly step?: string;
  /** Sent when the master's job has finished. */
  readonly totals?: JobReport;
}

/** A message to a child process. */
export interface ToChild {
  readonly peers?: Readonly<Record<string, TcpAddress>>;
  readonly resume?: string;
}

/** A node of the cluster in a process of its own, which can be killed at each of its steps. */
export class ChildNode {
  readonly name: string;
  readonly address: Promise<TcpAddress>;
  readonly totals: Promise<JobReport>;
  readonly #child: ChildProcess;

  /** @param onStep The child continues when this resolves, unless it was killed. */
  constructor(
    name: string,
    program: "master-process.ts" | "worker-process.ts",
    args: readonly string[],
    onStep: (step: string, node: ChildNode) => Promise<void>,
  ) {
    this.name = name;
    const child = fork(join(import.meta.dirname, program), [name, ...args], { execArgv: [] });
    this.#child = child;
    const told = <K extends keyof FromChild>(key: K): Promise<NonNullable<FromChild[K]>> =>
      new Promise((resolve, reject) => {
        child.on("exit", (code) => reject(new Error(`${name} ended with ${code}`)));
        child.on("message", ({ [key]: value }: FromChild) => value && resolve(value));
      });
    this.address = told("address");
    this.totals = told("totals");
    this.totals.catch(() => {}); // Workers and killed masters have no totals.
    child.on("message", ({ step }: FromChild) => {
      if (step) void onStep(step, this).then(() => this.tell({ resume: step }));
    });
  }

  tell(message: ToChild): void {
    if (!this.#child.connected) return;
    this.#child.send(message, () => {}); // The child may have been killed.
  }

  /** Sends SIGKILL, and resolves when the process has exited. */
  async kill(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    const exit = once(this.#child, "exit");
    this.#child.kill("SIGKILL");
    await exit;
  }
}
