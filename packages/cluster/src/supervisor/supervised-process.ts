import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { type Clock, Listeners, systemClock, type Timer } from "@quorate/runtime";
import { ClusterError } from "../cluster-error.ts";
import { RestartBackoff, type StartTurns } from "./restarts.ts";
import type { ProgramMessage, SupervisorMessage } from "./supervised-program.ts";

/** One that was told to end and has not is killed after so long. */
const STOP_TIMEOUT_MS = 5_000;
/** Of what a process said, the end. */
const MAX_SAID_CHARACTERS = 4_096;
/** Node's flags that say how modules are found and loaded; each has a value, behind it or after "=". */
const LOADING_FLAGS = ["--conditions", "-C", "--import", "--require", "-r"];

/** Which program is supervised, and how it is started. */
export interface ProcessOptions {
  /** By which its errors name it. */
  readonly id: string;
  /** The path of the module that it runs, which calls `runSupervised`. */
  readonly program: string;
  /** Asked at each start, where they change. `wasHalted`: the process had halted, and was put right. */
  readonly args?:
    | readonly string[]
    | ((start: { readonly wasHalted: boolean }) => readonly string[]);
  /** Flags of Node; those of this process that say how modules are loaded, unless given. */
  readonly nodeFlags?: readonly string[];
  /** Variables besides those of this process, read at each start. */
  readonly env?: Readonly<Record<string, string>>;
  /** Shared by processes for which to start is much work. */
  readonly turns?: StartTurns;
}

/** When the process that runs now was last heard of, on the clock's monotonic time, and its last report. */
export interface Heard {
  readonly atMs: number;
  readonly report?: unknown;
}

/** What became of a process. `reason`: its last words, or how it ended. */
export type ProcessEvent =
  | { readonly kind: "up"; readonly pid: number }
  | { readonly kind: "reported"; readonly report: unknown }
  /** `silent`: of a process on another machine, which may run all the same. */
  | { readonly kind: "ended" | "halted" | "silent"; readonly reason: string };

/** A process that is started again whenever it ends. */
export class SupervisedProcess implements AsyncDisposable {
  readonly id: string;
  readonly #options: ProcessOptions;
  readonly #clock: Clock;
  readonly #backoff = new RestartBackoff();
  readonly #listeners = new Listeners<[event: ProcessEvent]>();
  #child: ChildProcess | undefined;
  #said = new LastLines();
  /** Why the process before this one ended. */
  #lastEnd: string | undefined;
  #isUp = false;
  #isPaused = false;
  #halted: unknown;
  #wasHalted = false;
  #isHeldDown = false;
  #heard: Heard | undefined;
  #restarts = 0;
  #asked = 0;
  #ended: Promise<void> | undefined;
  #restart: Timer | undefined;
  #isStopping = false;

  constructor(options: ProcessOptions, { clock = systemClock }: { readonly clock?: Clock } = {}) {
    this.id = options.id;
    this.#options = options;
    this.#clock = clock;
  }

  /** Of the process that runs now. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** Whether the process that runs now has said that it is up. */
  get isUp(): boolean {
    return this.#isUp;
  }

  /** How often it was started again. */
  get restarts(): number {
    return this.#restarts;
  }

  /** Why it is down, as far as it said; while it is starting again, why it had to. */
  get lastWords(): string | undefined {
    if (this.#isUp) return undefined;
    const { last } = this.#said;
    if (last !== undefined || this.#lastEnd === undefined) return last;
    return `it is starting again, after: ${this.#lastEnd}`;
  }

  /** Why it is not started any more, as it said: somebody has to put that right first. Else undefined. */
  get halted(): unknown {
    return this.#halted;
  }

  /** Absent until it is up. */
  get heard(): Heard | undefined {
    return this.#heard;
  }

  /** Returns the function that ends it. */
  onEvent(listener: (event: ProcessEvent) => void): () => void {
    return this.#listeners.add(listener);
  }

  /**
   * Resolves when it is up, or has halted.
   *
   * @throws {ClusterError} `node-failed`, with what the process said; it is not started again.
   */
  async start(): Promise<void> {
    if ((await this.#launch()) || this.#halted !== undefined) return;
    await this.stop();
    throw this.#failure();
  }

  /**
   * Starts one that had halted, once that was put right, or was taken down.
   *
   * @throws {ClusterError} `node-failed`; it is started again, unless it halts.
   */
  async startAgain(): Promise<void> {
    this.#wasHalted ||= this.#halted !== undefined;
    this.#halted = undefined;
    this.#isHeldDown = false;
    this.#restarts++;
    if (!(await this.#launch())) throw this.#failure();
  }

  /** SIGKILL: no chance to write or say anything. */
  kill(): void {
    this.#child?.kill("SIGKILL");
  }

  /** SIGKILL, and it stays down until `startAgain`. Resolves when it has ended. */
  async takeDown(): Promise<void> {
    this.#isHeldDown = true;
    this.#restart?.cancel();
    this.kill();
    await this.#ended;
  }

  /** SIGSTOP: it does nothing, and does not know it. */
  pause(): void {
    this.#isPaused = this.#child?.kill("SIGSTOP") ?? false;
  }

  /** SIGCONT. */
  resume(): void {
    this.#isPaused = false;
    this.#child?.kill("SIGCONT");
  }

  /** Tells the process that runs now, as JSON; the next one has to know it from its arguments. */
  tell(message: unknown): void {
    // Without a listener for errors here, one that is just ending would count as one that never started.
    if (this.#child?.connected)
      this.#child.send({ tell: message } satisfies SupervisorMessage, () => {});
  }

  /**
   * Resolves with the answer of the process that runs now, as JSON; one that is paused answers when it goes on.
   *
   * @throws {ClusterError} `node-failed`: it is down, has ended before it answered, or could not answer.
   */
  async ask(request: unknown): Promise<unknown> {
    const child = this.#child;
    if (!child?.connected) throw new ClusterError("node-failed", `${this.id} is down`);
    const number = ++this.#asked;
    const answer = new Promise<unknown>((resolve, reject) => {
      const take = (message: ProgramMessage): void => {
        if (message === "ready" || !("to" in message) || message.to !== number) return;
        const { id } = this;
        if (!("failure" in message)) resolve(message.answer);
        else reject(new ClusterError("node-failed", `${id} cannot answer: ${message.failure}`));
        child.off("message", take);
      };
      child.on("message", take);
      const ended = new ClusterError("node-failed", `${this.id} ended before it answered`);
      void this.#ended?.then(() => reject(ended));
    });
    child.send({ ask: request, number } satisfies SupervisorMessage, () => {});
    return answer;
  }

  /** Ends the process for good; by SIGKILL if it takes more than 5 s. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    this.#restart?.cancel();
    const child = this.#child;
    if (!child) return;
    if (this.#isPaused) this.resume(); // or it would not hear it
    const timeout = this.#clock.setTimer(STOP_TIMEOUT_MS, () => child.kill("SIGKILL"));
    if (child.connected) child.disconnect(); // what it takes as the order to end
    await this.#ended;
    timeout.cancel();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  /** Resolves with whether it came up, once it has or its process has ended. */
  #launch(): Promise<boolean> {
    const { turns } = this.#options;
    return turns ? turns.run(() => this.#fork()) : this.#fork();
  }

  #fork(): Promise<boolean> {
    const said = (this.#said = new LastLines());
    if (this.#isStopping) {
      said.add("it was told to end before it began");
      return Promise.resolve(false);
    }
    const { program, args = [], nodeFlags = inheritedNodeFlags(), env } = this.#options;
    const own = typeof args === "function" ? args({ wasHalted: this.#wasHalted }) : args;
    const child = fork(program, own, {
      execArgv: [...nodeFlags],
      env: { ...process.env, ...env },
      stdio: ["ignore", "ignore", "pipe", "ipc"],
    });
    this.#child = child;
    this.#isPaused = false;
    child.stderr?.on("data", (bytes: Buffer) => said.add(bytes));
    return new Promise((resolve) => {
      child.on("message", (message: ProgramMessage) => {
        if (this.#take(message)) resolve(true);
      });
      this.#ended = ending(child).then((how) => {
        if (child.signalCode || said.last === undefined) said.add(`\n${how}`);
        this.#hasEnded(said.last ?? how, child.signalCode !== null);
        resolve(false);
      });
    });
  }

  /** Returns whether the message says that the process is up. */
  #take(message: ProgramMessage): boolean {
    const atMs = this.#clock.now();
    if (message === "ready") {
      this.#heard = { atMs };
      this.#isUp = true;
      this.#backoff.up(atMs);
      this.#listeners.emit({ kind: "up", pid: this.pid! });
      return true;
    }
    if ("report" in message) {
      this.#heard = { atMs, report: message.report };
      this.#listeners.emit({ kind: "reported", report: message.report });
    }
    if ("halt" in message) this.#halted = message.halt;
    return false;
  }

  #hasEnded(reason: string, wasKilled: boolean): void {
    this.#lastEnd = reason;
    this.#child = undefined;
    this.#isUp = false;
    this.#heard = undefined;
    const delayMs = this.#backoff.ended(this.#clock.now(), wasKilled);
    const hasHalted = this.#halted !== undefined;
    if (!this.#isStopping && !this.#isHeldDown && !hasHalted) {
      this.#restart = this.#clock.setTimer(delayMs, () => {
        this.#restarts++;
        void this.#launch();
      });
    }
    this.#listeners.emit({ kind: hasHalted ? "halted" : "ended", reason });
  }

  #failure(): ClusterError {
    return new ClusterError("node-failed", `${this.id} could not start: ${this.#said.last}`);
  }
}

/**
 * The flags of this process that its children need too, so that they run from source when it does.
 * Only these: were `--eval` passed on, each child would run the caller's program in place of its own,
 * and have children in turn.
 *
 * @internal
 */
export function inheritedNodeFlags(flags: readonly string[] = process.execArgv): string[] {
  return flags.filter((flag, at) => {
    const isValue = LOADING_FLAGS.includes(flags[at - 1] ?? "");
    return isValue || LOADING_FLAGS.includes(flag.split("=", 1)[0]!);
  });
}

/** The end of what a process said. */
class LastLines {
  #text = "";

  add(text: string | Uint8Array): void {
    this.#text = (this.#text + String(text)).slice(-MAX_SAID_CHARACTERS);
  }

  /** The last line that has anything on it. */
  get last(): string | undefined {
    return this.#text.trimEnd().split("\n").at(-1)?.trim() || undefined;
  }
}

/**
 * How the process ended, in words, once all it said has come. Not its event "close": that never
 * comes after this side has disconnected (nodejs/node#19433).
 */
async function ending(child: ChildProcess): Promise<string> {
  const said = child.stderr && once(child.stderr, "close");
  try {
    const [code, signal] = (await once(child, "exit")) as [number | null, string | null];
    await said;
    return signal ? `its process ended by ${signal}` : `its process ended with exit code ${code}`;
  } catch (error) {
    return `its process could not be started: ${(error as Error).message}`;
  }
}
