import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";

const SCRIPT = fileURLToPath(new URL("./server-process.ts", import.meta.url));

/** A server in a child process, which can be killed, paused or made to misbehave. */
export class RealServer {
  port = 0;
  readonly #file: string;
  #child: ChildProcess | undefined;

  constructor(file: string) {
    this.#file = file;
  }

  /** Starts the server. A restart reuses the port. */
  async start(): Promise<void> {
    this.#child = fork(SCRIPT, [String(this.port), this.#file], {
      execArgv: [],
    });
    const [port] = (await once(this.#child, "message")) as [number];
    this.port = port;
  }

  async kill(): Promise<void> {
    const child = this.#child;
    if (!child || child.exitCode !== null || child.signalCode !== null) return;
    const exited = once(child, "exit");
    child.kill("SIGKILL");
    await exited;
  }

  pause(): void {
    this.#child?.kill("SIGSTOP");
  }

  resume(): void {
    this.#child?.kill("SIGCONT");
  }

  behave(how: "well" | "slow" | "fail"): void {
    this.#child?.send(how);
  }

  /** The URL of every POST received, in order and including duplicates. */
  get posts(): string[] {
    if (!existsSync(this.#file)) return [];
    return readFileSync(this.#file, "utf8").split("\n").filter(Boolean);
  }
}
