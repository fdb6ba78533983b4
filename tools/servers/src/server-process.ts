import { type ChildProcess, spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { isStopped, signalTree } from "./process-tree.ts";

/** How a server tells that it is ready: by a line of its log, or, if it has none, by answering. */
export type Ready = { readonly says: string } | { readonly answers: () => Promise<boolean> };

/** Characters of output retained for error messages. The readiness line must be shorter. */
const KEPT_CHARACTERS = 4_000;
/** Below the minute that tests' hooks have, so that none leaves a server behind. */
const START_WITHIN_MS = 45_000;
/** Between two questions to a server that has no line to say. */
const ASK_EACH_MS = 20;

/** A server on this machine that a test started, and may kill, pause and start again. */
export class ServerProcess {
  readonly #command: readonly string[];
  readonly #cwd: string;
  readonly #ready: Ready;
  readonly #withinMs: number;
  #child: ChildProcess | undefined;

  /**
   * `command` must run the server itself, in the foreground.
   *
   * @param withinMs After which `start` gives up.
   */
  constructor(
    command: readonly string[],
    cwd: string,
    ready: Ready,
    withinMs: number = START_WITHIN_MS,
  ) {
    this.#command = command;
    this.#cwd = cwd;
    this.#ready = ready;
    this.#withinMs = withinMs;
  }

  /** Resolves when the server is ready; rejects, with what it said last, if it ends or takes too long. */
  async start(): Promise<void> {
    const [file, ...args] = this.#command as [string, ...string[]];
    const child = spawn(file, args, { cwd: this.#cwd, stdio: ["ignore", "pipe", "pipe"] });
    this.#child = child;
    const log = new Log(child);
    const overdue = AbortSignal.timeout(this.#withinMs);
    try {
      await ("says" in this.#ready
        ? log.says(this.#ready.says, overdue)
        : answered(this.#ready.answers, log, overdue));
    } catch (cause) {
      await this.kill();
      const why = overdue.aborted ? `was not ready within ${this.#withinMs} ms` : "did not start";
      throw new Error(`${file} ${why}: ${log.text}`, { cause });
    }
  }

  /** The PID of the current process. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** SIGKILL, to its own processes too: as when the power fails, but for what the system keeps. */
  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (!child?.pid || child.exitCode !== null || child.signalCode !== null) return;
    const exit = once(child, "exit");
    signalTree(child.pid, "SIGKILL");
    await exit;
  }

  /** As a machine that hangs: its connections stay, nothing answers. */
  pause(): void {
    if (!this.#child) return;
    signalTree(this.#child.pid!, "SIGSTOP");
    // The signal is on its way yet: what is sent now could be answered.
    while (!isStopped(this.#child.pid!));
  }

  resume(): void {
    if (this.#child) signalTree(this.#child.pid!, "SIGCONT");
  }
}

/** Collects a process's output, and records its exit. */
class Log {
  text = "";
  isOver = false;
  readonly #events = new EventEmitter();

  constructor(child: ChildProcess) {
    const keep = (chunk: Buffer): void => {
      this.text = `${this.text}${chunk.toString()}`.slice(-KEPT_CHARACTERS);
      this.#events.emit("change");
    };
    child.stdout?.on("data", keep);
    child.stderr?.on("data", keep);
    const end = (): void => {
      this.isOver = true;
      this.#events.emit("change");
    };
    child.once("error", end);
    child.once("exit", end);
  }

  /** Rejects when `signal` aborts, or the process ends without having said it. */
  async says(line: string, signal: AbortSignal): Promise<void> {
    while (!this.text.includes(line)) {
      if (this.isOver) throw new Error(`it ended without "${line}"`);
      await once(this.#events, "change", { signal });
    }
  }
}

async function answered(
  answers: () => Promise<boolean>,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  while (!(await answers().catch(() => false))) {
    if (log.isOver) throw new Error("it ended");
    signal.throwIfAborted();
    await new Promise((resolve) => setTimeout(resolve, ASK_EACH_MS));
  }
}
