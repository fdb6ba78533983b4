import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";

interface ProcessEntry {
  readonly pid: number;
  readonly parent: number;
  readonly state: string;
}

/**
 * Sends a signal to a process and all its descendants. Signaling a process group would not work,
 * because PostgreSQL's processes do not share one.
 */
export function signalTree(root: number, signal: NodeJS.Signals): void {
  if (process.platform === "win32" && signal === "SIGKILL") {
    execFileSync("taskkill", ["/pid", String(root), "/t", "/f"], { stdio: "ignore" });
    return;
  }
  for (const { pid } of processTree(root)) {
    try {
      process.kill(pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  }
}

/** Whether a process and all its descendants are stopped. An exited process counts as stopped. */
export function isStopped(root: number): boolean {
  return processTree(root).every(({ state }) => /^[TtZX]/.test(state));
}

/** Lists a process and its descendants, parents first. */
function processTree(root: number): readonly ProcessEntry[] {
  const all = Array.from(listing().matchAll(/(\d+) +(\d+) +(\S+)/g), ([, pid, parent, state]) => ({
    pid: Number(pid),
    parent: Number(parent),
    state: state!,
  }));
  const tree = all.filter(({ pid }) => pid === root);
  for (const { pid } of tree) tree.push(...all.filter(({ parent }) => parent === pid));
  return tree;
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
