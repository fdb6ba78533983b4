import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

/** Limits the wait for processes to stop, which is synchronous, so no test's timeout can end it. */
const STOP_WITHIN_MS = 30_000;

interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly state: string;
}

/**
 * Sends a signal to a process and all its descendants. Signaling a process group would not work,
 * because PostgreSQL's processes do not share one. After `SIGSTOP`, all of them have stopped.
 */
export function signalTree(root: number, signal: "SIGKILL" | "SIGSTOP" | "SIGCONT"): void {
  if (process.platform === "win32" && signal === "SIGKILL") {
    execFileSync("taskkill", ["/pid", String(root), "/t", "/f"], { stdio: "ignore" });
    return;
  }
  send(stopTrees([root]), signal);
}

/**
 * Stops processes and their descendants, and returns all their IDs. It lists the children of a
 * process only once that has stopped, because until then it could start another.
 */
function stopTrees(roots: readonly number[]): readonly number[] {
  if (roots.length === 0) return [];
  send(roots, "SIGSTOP");
  const deadline = performance.now() + STOP_WITHIN_MS;
  while (processes().some(({ pid, state }) => roots.includes(pid) && !/^[TtZX]/.test(state))) {
    if (performance.now() > deadline) {
      throw new Error(`processes ${roots.join(", ")} did not stop within ${STOP_WITHIN_MS} ms`);
    }
  }
  const children = processes().filter(({ parent }) => roots.includes(parent));
  return [...roots, ...stopTrees(children.map(({ pid }) => pid))];
}

function send(pids: readonly number[], signal: NodeJS.Signals): void {
  for (const pid of pids) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }
}

function processes(): readonly ProcessEntry[] {
  return Array.from(listing().matchAll(/(\d+) +(\d+) +(\S+)/g), ([, pid, parent, state]) => ({
    pid: Number(pid),
    parent: Number(parent),
    state: state!,
  }));
}

/** Lines of `PID PARENT STATE`. A minimal Linux, such as a container, has no `ps`. */
function listing(): string {
  if (process.platform === "linux") {
    return readdirSync("/proc")
      .filter((name) => /^\d+$/.test(name))
      .map(linuxLine)
      .join("\n");
  }
  const columns = ["-o", "pid=", "-o", "ppid=", "-o", "state="];
  return execFileSync("ps", ["-A", ...columns], { encoding: "utf8" });
}

function linuxLine(pid: string): string {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The program's name precedes these fields, and can contain spaces and parentheses.
    const [state, parent] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    return `${pid} ${parent} ${state}`;
  } catch {
    return ""; // The process has ended.
  }
}
