import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readdirSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import type { ComparedCase } from "./cases.ts";
import type { Contender } from "./compare.ts";

/** Limits a start or a slice. It only detects a hang. */
const DEADLINE_MS = 300_000;

/** Fresh processes that run one case on one build. It reads `/proc`, and so needs Linux. */
export class ProcessSet implements Contender {
  readonly #directory = mkdtempSync(resolve(".data-"));
  readonly #child: ChildProcess;
  readonly #failure = new AbortController();
  readonly #signal: AbortSignal;
  readonly ready: Promise<void>;

  constructor(
    build: string,
    { program, callers, valueBytes = 0 }: ComparedCase,
    interruption: AbortSignal,
  ) {
    this.#signal = AbortSignal.any([interruption, this.#failure.signal]);
    const url = pathToFileURL(`e2e/benchmarks/src/compared/${program}.ts`).href;
    const args = [url, this.#directory, String(callers), String(valueBytes)];
    this.#child = fork(join(import.meta.dirname, "case-process.ts"), args, {
      detached: true,
      execArgv: ["--import", new URL("use-build.ts", import.meta.url).href],
      env: { ...process.env, QUORATE_BUILD: build, TMPDIR: this.#directory },
      stdio: ["ignore", 2, 2, "ipc"],
    });
    this.#child.once("exit", () => this.#failure.abort(new Error(`${program} failed on ${build}`)));
    this.ready = this.#reply();
  }

  async run(operations: number): Promise<number> {
    const startedMs = performance.now();
    this.#child.send(operations, () => {});
    await this.#reply();
    return performance.now() - startedMs;
  }

  /** Sums the scheduler's nanoseconds, because a process's own counters advance in 10 ms steps. */
  cpuMs(): number {
    let nanoseconds = 0;
    for (const pid of processTree(this.#child.pid!)) {
      for (const thread of readdirSync(`/proc/${pid}/task`)) {
        nanoseconds += Number(readIfAlive(`/proc/${pid}/task/${thread}/schedstat`).split(" ")[0]);
      }
    }
    return nanoseconds / 1e6;
  }

  async stop(): Promise<void> {
    const group = this.#child.pid!;
    for (const pid of [-group, ...processTree(group).slice(1)]) {
      try {
        process.kill(pid, "SIGKILL");
      } catch {
        // It has already exited.
      }
    }
    await rm(this.#directory, { recursive: true, force: true, maxRetries: 5 });
  }

  async #reply(): Promise<void> {
    const hung = (): void => this.#failure.abort(new Error(`no reply in ${DEADLINE_MS} ms`));
    const timer = setTimeout(hung, DEADLINE_MS);
    const signal = this.#signal;
    try {
      await once(this.#child, "message", { signal });
    } catch (error) {
      throw signal.reason ?? error;
    } finally {
      clearTimeout(timer);
    }
  }
}

/** Returns a process and its descendants. */
function processTree(root: number): readonly number[] {
  const all = readdirSync("/proc").map(Number).filter(Number.isInteger);
  const parents = all.map((pid) => /^PPid:\s*(\d+)/m.exec(readIfAlive(`/proc/${pid}/status`))?.[1]);
  const tree = [root];
  for (const pid of tree) tree.push(...all.filter((_, at) => parents[at] === String(pid)));
  return tree;
}

function readIfAlive(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}
