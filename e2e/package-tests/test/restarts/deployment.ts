import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import {
  closeSync,
  cpSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ROOT } from "@quorate/packaging/workspace";

/** Kubernetes' default time between SIGTERM and SIGKILL. */
const GRACE_PERIOD_MS = 30_000;
/** Longer than the default leases and claims, and shorter than those of `programs/drill.mjs`. */
const HANG_MS = 60_000;
const POLL_INTERVAL_MS = 20;
const GUIDE = readFileSync(join(ROOT, "docs/graceful-shutdown.md"), "utf8");
/** The guide's first example, which runs as it stands. */
const SERVICE = /^```ts.*?\n(.*?)^```/ms.exec(GUIDE)![1]!;

/** A line that a program wrote with `record`. */
export interface Event {
  readonly kind: "submitted" | "started" | "done" | "failed" | "ended";
  /** The ID of a piece of work. In a program with several kinds of work, it starts with `KIND:`. */
  readonly id: string;
  /** The cause of a failure. */
  readonly message?: string;
  readonly pid: number;
  readonly atMs: number;
}

export type Environment = Readonly<Record<string, string | number>>;

export class Instance {
  stdout = "";
  stderr = "";
  /** The exit code, or the signal that killed the process. */
  exit: number | string | undefined;
  /** Time from SIGTERM to the exit. */
  stopMs = 0;
  readonly program: string;
  readonly #child: ChildProcess;
  readonly #closed: Promise<unknown>;

  constructor(program: string, cwd: string, environment: Environment) {
    this.program = program;
    const env = { ...process.env, ...environment } as NodeJS.ProcessEnv;
    this.#child = spawn(process.execPath, ["--import", "./drill.mjs", program], {
      cwd,
      env,
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.#child.stdout!.on("data", (chunk) => (this.stdout += chunk));
    this.#child.stderr!.on("data", (chunk) => (this.stderr += chunk));
    this.#closed = once(this.#child, "close").then(([code, signal]) => {
      this.exit = code ?? signal;
    });
  }

  get pid(): number {
    return this.#child.pid!;
  }

  /** Sends SIGTERM, and throws if the process outlives the grace period. */
  async stop(): Promise<void> {
    const sentAtMs = Date.now();
    this.#child.kill("SIGTERM");
    const timer = setTimeout(() => void this.kill(), GRACE_PERIOD_MS);
    await this.#closed;
    clearTimeout(timer);
    this.stopMs = Date.now() - sentAtMs;
    if (this.exit === "SIGKILL") throw new Error(`${this.program} did not exit after SIGTERM`);
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#closed;
  }
}

/** A temporary directory with a copy of the programs, their processes, and their events. */
export class Deployment implements AsyncDisposable {
  /** Variables for all processes that start from now on. */
  readonly environment: Record<string, string | number> = {};
  readonly instances: Instance[] = [];
  readonly #root = mkdtempSync(join(tmpdir(), "quorate-restarts-"));
  readonly #directory = join(this.#root, "programs");
  readonly #events: Event[] = [];
  readonly #journal = openSync(join(this.#root, "events"), "a+");
  #partialLine = "";

  constructor() {
    cpSync(join(import.meta.dirname, "programs"), this.#directory, { recursive: true });
    writeFileSync(join(this.#directory, "service.mts"), SERVICE);
    const modules = join(ROOT, "e2e/package-tests/node_modules");
    symlinkSync(modules, join(this.#root, "node_modules"));
  }

  spawn(program: string, environment: Environment = {}): Instance {
    const instance = new Instance(program, this.#directory, {
      ...this.environment,
      ...environment,
    });
    this.instances.push(instance);
    return instance;
  }

  /** Resolves when the new process has printed "ready". */
  async start(program: string, environment?: Environment): Promise<Instance> {
    const instance = this.spawn(program, environment);
    await this.until(`${program} to be ready`, () => {
      if (instance.exit !== undefined) throw new Error(`${program} exited: ${instance.stderr}`);
      return instance.stdout.includes("ready");
    });
    return instance;
  }

  events(kind: Event["kind"]): Event[] {
    // With a file descriptor, each call continues where the last one ended.
    const lines = (this.#partialLine + readFileSync(this.#journal, "utf8")).split("\n");
    this.#partialLine = lines.pop()!;
    for (const line of lines) this.#events.push(JSON.parse(line));
    return this.#events.filter((event) => event.kind === kind);
  }

  async until(subject: string, isMet: () => boolean): Promise<void> {
    const deadline = AbortSignal.timeout(HANG_MS);
    while (!isMet()) {
      if (deadline.aborted) throw new Error(`waited ${HANG_MS} ms for ${subject}`);
      await sleep(POLL_INTERVAL_MS);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.instances.map((instance) => instance.kill()));
    closeSync(this.#journal);
    rmSync(this.#root, { recursive: true });
  }
}
