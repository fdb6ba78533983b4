import { type Clock, systemClock, type Timer } from "@quorate/runtime";
import { Listeners } from "@quorate/runtime/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { ClusterError, validate } from "../cluster-error.ts";
import { type Child, forkChild, inheritedNodeFlags } from "./child-process.ts";
import { stderrPrinter } from "./process-output.ts";
import { RestartBackoff, type StartLimiter } from "./restarts.ts";
import {
  describeCut,
  type ProgramMessage,
  STOP_TIMEOUT_MS,
  type SupervisorMessage,
} from "./supervised-program.ts";

const REQUEST_TIMEOUT_MS = 600_000;
/** A process that starts for longer than this after a requested restart counts as down. */
const RESTART_TIMEOUT_MS = 60_000;

/** The program to supervise, and how to start it. */
export interface ProcessOptions {
  /** The name of the process in errors and in its output. */
  readonly id: string;
  /** The path of the module to run, which must call `runSupervised`. */
  readonly program: string;
  /**
   * The arguments, or a function that returns them at each start. `wasHalted` is true once the
   * process has been restarted after a halt.
   */
  readonly args?:
    | readonly string[]
    | ((start: { readonly wasHalted: boolean }) => readonly string[]);
  /** Node.js flags. @default those of this process, except such as `--inspect` and `--watch` */
  readonly nodeFlags?: readonly string[];
  /** Environment variables in addition to those of this process. Read at each start. */
  readonly env?: Readonly<Record<string, string>>;
  /** Limits how many of the processes that share it start concurrently. */
  readonly turns?: StartLimiter;
  /**
   * Called with each line that the process writes, unescaped and truncated to 16,384 characters.
   *
   * @default prints `[id] line` to stderr, with control characters escaped
   */
  readonly onOutput?: (line: string, stream: "stdout" | "stderr") => void;
}

const OPTION_RULES: OptionRules<ProcessOptions> = {
  id: required(is.string),
  program: required(is.either(is.nonEmptyString, is.object("a file URL", ["toJSON"]))),
  args: is.either(is.arrayOf(is.anything), is.function),
  nodeFlags: is.arrayOf(is.string),
  env: is.object(),
  turns: is.object("a StartLimiter", ["run"]),
  onOutput: is.function,
};

/** The time of the last message from a process, on the monotonic clock, and its last report. */
export interface LastReport {
  readonly atMs: number;
  readonly report?: unknown;
}

/** A change in the state of a process. `reason` is its error message, exit code or signal. */
export type ProcessEvent =
  | { readonly kind: "up"; readonly pid: number }
  | { readonly kind: "reported"; readonly report: unknown }
  /** `silent` means that a process on another machine does not respond. It may still be running. */
  | { readonly kind: "ended" | "halted" | "silent"; readonly reason: string };

interface Observer {
  /** Called with the path or URL of each module outside node_modules, even if it fails to load. */
  readonly onModule?: (name: string) => void;
  /** Called with each IPC message. */
  readonly onMessage?: (message: object) => void;
  /** Decides whether a line on stderr is printed. */
  readonly showsError?: (line: string) => boolean;
}

/** A child process that is restarted whenever it exits. */
export class SupervisedProcess implements AsyncDisposable {
  readonly id: string;
  readonly #options: ProcessOptions;
  readonly #clock: Clock;
  #backoff = new RestartBackoff();
  readonly #listeners = new Listeners<[event: ProcessEvent]>();
  /** The current process, from its fork until its exit. */
  #child: Child | undefined;
  /** Why the previous process exited, or why none was started. */
  #exitReason: string | undefined;
  #isUp = false;
  #isPaused = false;
  #halted: unknown;
  /** Whether `startAgain` has ever followed a halt. It is never reset. */
  #wasHalted = false;
  /** True from `takeDown` until `startAgain`. An exit then causes no restart. */
  #isHeldDown = false;
  #lastReport: LastReport | undefined;
  #restarts = 0;
  #requestedRestarts = 0;
  /** The current step of a requested restart, and the deadline of that step. */
  #requestedRestart: { readonly step: "stop" | "start"; readonly untilMs: number } | undefined;
  #lastRequestNumber = 0;
  /** Resolves when the exit of the latest process has been handled. */
  #exited: Promise<void> | undefined;
  #restartTimer: Timer | undefined;
  /** The launch that waits for its turn. Further launches share it, so that only one forks. */
  #queuedLaunch: Promise<boolean> | undefined;
  /** Set by `stop`, and never reset. No process is forked after that. */
  #isStopping = false;
  /**
   * The limit that the program has reported: null if it leaves `stopTimeoutMs` unset, and undefined
   * if it has reported nothing because it has no such option.
   */
  #stopTimeoutMs: number | null | undefined;
  /** The time that the program's job workers may need to stop, or 0 if it has none. @internal */
  workersStopMs = 0;
  #isReloading = false;
  #observer: Observer | undefined;

  /** @throws {ClusterError} `invalid-option`. */
  constructor(options: ProcessOptions, { clock = systemClock }: { readonly clock?: Clock } = {}) {
    validate.options("SupervisedProcess", options, OPTION_RULES);
    this.id = options.id;
    this.#options = options;
    this.#clock = clock;
  }

  /** The ID of the current process, or undefined while none is running. */
  get pid(): number | undefined {
    return this.#child?.process.pid;
  }

  /** True if the current process has reported that it is up. */
  get isUp(): boolean {
    return this.#isUp;
  }

  /** The number of restarts so far. */
  get restarts(): number {
    return this.#restarts;
  }

  /** How many of `restarts` an operator requested. A stop that failed or was cut does not count. */
  get requestedRestarts(): number {
    return this.#requestedRestarts;
  }

  /**
   * True from the stop for a requested restart until the next process is up. It becomes false
   * earlier if the stop fails or exceeds its limit, or if the next process exits or starts for 60 s.
   */
  get isRestarting(): boolean {
    return (
      this.#requestedRestart !== undefined && this.#clock.now() < this.#requestedRestart.untilMs
    );
  }

  /** Whether `stop` was called, so that the exit is not a failure. */
  get isStopped(): boolean {
    return this.#isStopping;
  }

  /** Why the process is down or restarting, if known. Undefined while it is up. */
  get downReason(): string | undefined {
    if (this.#isUp) return undefined;
    if (!this.#child) return this.#exitReason;
    const previous = this.#exitReason && `restarting after: ${this.#exitReason}`;
    return this.#child.lastErrorLine() ?? previous;
  }

  /** The reason passed to `Supervisor.halt`, or undefined if the process has not halted. */
  get halted(): unknown {
    return this.#halted;
  }

  /** The last message from the current process. Undefined until it is up or has sent a report. */
  get lastReport(): LastReport | undefined {
    return this.#lastReport;
  }

  /** Subscribes to state changes and reports. Returns a function that unsubscribes. */
  onEvent(listener: (event: ProcessEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  /**
   * Starts the process. Resolves when it is up or has halted.
   *
   * @throws {ClusterError} `node-failed` with the exit reason. The process is not restarted,
   *   unless `keepRestarting` is set.
   */
  async start(options?: { readonly keepRestarting?: boolean }): Promise<void> {
    const { keepRestarting } = validate.options("start", options, { keepRestarting: is.boolean });
    this.#isHeldDown = false;
    if ((await this.#launch()) || this.#halted !== undefined) return;
    if (!keepRestarting && !this.#isHeldDown) await this.stop();
    throw this.#startFailure();
  }

  /**
   * Starts a process that has halted or was taken down.
   *
   * @throws {ClusterError} `node-failed`. Restarts continue, unless the process halted again.
   */
  async startAgain(): Promise<void> {
    this.#wasHalted ||= this.#halted !== undefined;
    this.#halted = undefined;
    this.#isHeldDown = false;
    this.#restarts++;
    if (!(await this.#launch())) throw this.#startFailure();
  }

  /** Makes the process report its modules, from its next start. @internal */
  observe(observer: Observer): void {
    this.#observer = observer;
  }

  /** True from `reload` until the next process is forked. @internal */
  get isReloading(): boolean {
    return this.#isReloading;
  }

  /** Replaces the process without a delay, which does not count as a restart. @internal */
  reload(defaultTimeoutMs: number): void {
    if (this.#isReloading || this.#isHeldDown) return;
    this.#isReloading = true;
    // A process that is still loading cannot handle a request to stop.
    if (!this.#isUp) this.kill();
    void this.#stopChild(defaultTimeoutMs).then(() => {
      this.#isReloading = false;
      this.#backoff = new RestartBackoff();
      return this.#isHeldDown || this.#launch();
    });
  }

  /** Sends SIGKILL, which simulates a crash. The process is restarted. */
  kill(): void {
    this.#child?.process.kill("SIGKILL");
  }

  /** Sends SIGKILL and resolves after the exit. The process stays down until `startAgain`. */
  async takeDown(): Promise<void> {
    this.#isHeldDown = true;
    this.#restartTimer?.cancel();
    this.kill();
    await this.#exited;
  }

  /**
   * Sends SIGSTOP, which freezes the process without its knowledge.
   *
   * @throws {ClusterError} `invalid-option` on Windows.
   */
  pause(): void {
    if (!canPause()) {
      const message = `${this.id} cannot be paused, because Windows has no SIGSTOP; kill it instead`;
      throw new ClusterError("invalid-option", message);
    }
    this.#isPaused = this.#child?.process.kill("SIGSTOP") ?? false;
  }

  /** Sends SIGCONT. Has no effect on Windows. */
  resume(): void {
    this.#isPaused = false;
    if (canPause()) this.#child?.process.kill("SIGCONT");
  }

  /** Sends a JSON message to the current process. It is not repeated after a restart. */
  send(message: unknown): void {
    const child = this.#child?.process;
    // Without the callback, sending to an exiting process would emit "error" like a failed spawn.
    if (child?.connected) child.send({ tell: message } satisfies SupervisorMessage, () => {});
  }

  /**
   * Sends a JSON request to the current process and resolves with its response. A paused process
   * responds after it is resumed.
   *
   * @throws {ClusterError} `node-failed` if the process is down, exits first, does not respond
   * within `timeoutMs`, or its handler throws. After a timeout it may still handle the request.
   */
  async request(request: unknown, options?: { readonly timeoutMs?: number }): Promise<unknown> {
    const { timeoutMs = REQUEST_TIMEOUT_MS } = validate.options("request", options, {
      timeoutMs: is.integer({ min: 1, max: 2 ** 31 - 1 }),
    });
    const { id } = this;
    const child = this.#child?.process;
    if (!child?.connected) throw new ClusterError("node-failed", `${id} is down`);
    const number = ++this.#lastRequestNumber;
    return new Promise<unknown>((resolve, reject) => {
      const settle = (outcome: () => void): void => {
        timer.cancel();
        child.off("message", onMessage);
        unsubscribe();
        outcome();
      };
      const fail = (what: string): void =>
        settle(() => reject(new ClusterError("node-failed", `${id} ${what}`)));
      const timer = this.#clock.setTimer(timeoutMs, () =>
        fail(`did not respond within ${timeoutMs} ms`),
      );
      const onMessage = (message: ProgramMessage): void => {
        if (!isObject(message) || !("to" in message) || message.to !== number) return;
        if ("failure" in message) fail(`failed to handle the request: ${message.failure}`);
        else settle(() => resolve(message.answer));
      };
      const unsubscribe = this.onEvent(({ kind }) => {
        if (kind === "ended" || kind === "halted") fail("exited before it responded");
      });
      child.on("message", onMessage);
      child.send({ ask: request, number } satisfies SupervisorMessage, () => {});
    });
  }

  /** Stops the process permanently. It is killed after 5 s, or after its declared `stopTimeoutMs`. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    await this.#stopChild(STOP_TIMEOUT_MS);
  }

  /** Asks the current process to stop, kills it at its time limit, and resolves after its exit. */
  async #stopChild(defaultTimeoutMs: number): Promise<void> {
    this.#restartTimer?.cancel();
    const child = this.#child?.process;
    if (!child) return;
    if (this.#isPaused) this.resume();
    const timeoutMs = this.#stopTimeoutMs ?? defaultTimeoutMs + this.workersStopMs;
    const timeout = this.#clock.setTimer(timeoutMs, () => {
      const cut = describeCut("it", timeoutMs, this.#stopTimeoutMs !== undefined);
      // The process may have ended itself at the same limit.
      if (child.exitCode !== 0) stderrPrinter().print("supervisor", `killing ${this.id}: ${cut}`);
      child.kill("SIGKILL");
    });
    // Closing the IPC channel is the request to stop.
    if (child.connected) child.disconnect();
    await this.#exited;
    timeout.cancel();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Resolves with true when the process is up, or with false if it exits first. */
  #launch(): Promise<boolean> {
    const { turns } = this.#options;
    if (!turns) return this.#fork();
    if (this.#queuedLaunch) return this.#queuedLaunch;
    let isQueued = true; // If a slot is free, `run` calls its argument synchronously.
    const launch = turns.run(async () => {
      isQueued = false;
      this.#queuedLaunch = undefined;
      if (!this.#isHeldDown) return this.#fork();
      this.#exitReason = "takeDown() was called first";
      return false;
    });
    if (isQueued) this.#queuedLaunch = launch;
    return launch;
  }

  #fork(): Promise<boolean> {
    if (this.#isStopping) {
      this.#exitReason = "stop() was called first";
      return Promise.resolve(false);
    }
    const { program, args = [], nodeFlags = inheritedNodeFlags(), env } = this.#options;
    const { onOutput = (line) => stderrPrinter().print(this.id, line) } = this.#options;
    const child = forkChild({
      program,
      args: typeof args === "function" ? args({ wasHalted: this.#wasHalted }) : args,
      nodeFlags,
      env,
      onModule: this.#observer?.onModule,
      onOutput: (line, stream) => {
        if (stream === "stdout" || this.#observer?.showsError?.(line) !== false)
          onOutput(line, stream);
      },
    });
    this.#child = child;
    this.#isPaused = false;
    return new Promise((resolve) => {
      child.process.on("message", (message: ProgramMessage) => {
        this.#onMessage(message);
        if (message === "ready") resolve(true);
      });
      this.#exited = child.exited.then((reason) => {
        this.#onExit(reason, child.process);
        resolve(false);
      });
    });
  }

  /** Ignores unknown messages, because a program may also use `process.send` itself. */
  #onMessage(message: ProgramMessage): void {
    const atMs = this.#clock.now();
    const { pid } = this;
    if (message === "ready" && pid !== undefined) {
      this.#lastReport = { atMs };
      this.#isUp = true;
      this.#requestedRestart = undefined;
      this.#backoff.up(atMs);
      this.#listeners.emit({ kind: "up", pid });
    }
    if (!isObject(message)) return;
    this.#observer?.onMessage?.(message);
    if ("report" in message) {
      this.#lastReport = { atMs, report: message.report };
      this.#listeners.emit({ kind: "reported", report: message.report });
    }
    if ("halt" in message) this.#halted = message.halt;
    if ("stopTimeoutMs" in message) this.#stopTimeoutMs = message.stopTimeoutMs;
    if ("workersStopMs" in message) this.workersStopMs = message.workersStopMs;
    if ("restartsWithinMs" in message) {
      this.#requestedRestart = { step: "stop", untilMs: atMs + message.restartsWithinMs };
    }
  }

  #onExit(reason: string, { exitCode, signalCode }: Child["process"]): void {
    const nowMs = this.#clock.now();
    const wasRequested = this.#requestedRestart?.step === "stop" && exitCode === 0;
    const untilMs = nowMs + RESTART_TIMEOUT_MS;
    this.#requestedRestart = wasRequested ? { step: "start", untilMs } : undefined;
    this.#exitReason = reason;
    this.#child = undefined;
    this.#isUp = false;
    this.#lastReport = undefined;
    const delayMs = this.#backoff.ended(nowMs, wasRequested || signalCode !== null);
    const hasHalted = this.#halted !== undefined;
    if (!this.#isStopping && !this.#isReloading && !this.#isHeldDown && !hasHalted) {
      this.#restartTimer = this.#clock.setTimer(delayMs, () => {
        this.#restarts++;
        if (wasRequested) this.#requestedRestarts++;
        void this.#launch();
      });
    }
    this.#listeners.emit({ kind: hasHalted ? "halted" : "ended", reason });
  }

  #startFailure(): ClusterError {
    return new ClusterError("node-failed", `${this.id} could not start: ${this.#exitReason}`);
  }
}

/** Whether this operating system can pause a process. */
export function canPause(): boolean {
  return process.platform !== "win32";
}

function isObject(message: unknown): message is object {
  return typeof message === "object" && message !== null;
}
