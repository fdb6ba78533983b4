import { type ChildProcess, spawn } from "node:child_process";
import { EventEmitter, once } from "node:events";
import { signalTree } from "./process-tree.ts";

/** A readiness check: a log line to wait for or, if the server logs none, a probe to poll. */
export type Ready = { readonly says: string } | { readonly answers: () => Promise<boolean> };

/** Characters of output retained for error messages. The readiness line must be shorter. */
const KEPT_CHARACTERS = 4_000;
/** Startup timeout. Shorter than the two-minute test hook timeout, so no hook leaks a server. */
const START_WITHIN_MS = 105_000;
/** Interval between readiness probes, for a server that logs no readiness line. */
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
   * @param withinMs Timeout for `start`.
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

  /**
   * Starts the server and resolves when it is ready. Rejects with its most recent output if it
   * exits or times out.
   */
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

  /**
   * Sends SIGKILL to the server and its descendants. Like a power failure, except that the
   * operating system's caches survive.
   */
  async kill(): Promise<void> {
    const child = this.#child;
    this.#child = undefined;
    if (!child?.pid || child.exitCode !== null || child.signalCode !== null) return;
    const exit = once(child, "exit");
    signalTree(child.pid, "SIGKILL");
    await exit;
  }

  /** Simulates a hung machine with SIGSTOP: connections stay open, but nothing responds. */
  pause(): void {
    if (this.#child) signalTree(this.#child.pid!, "SIGSTOP");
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

  /** Waits for `line` in the output. Rejects if `signal` aborts or the process exits first. */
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
