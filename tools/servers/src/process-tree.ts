import { readdirSync, readFileSync } from "node:fs";

/**
 * Sends a signal to a process and all its descendants. Signaling a process group would not work,
 * because PostgreSQL's processes do not share one.
 */
export function signalTree(pid: number, signal: NodeJS.Signals): void {
  const children = childrenOf(pid);
  process.kill(pid, signal);
  for (const child of children) {
    try {
      signalTree(child, signal);
    } catch {
      // The child has already exited.
    }
  }
}

/** Whether a process and all its descendants are stopped. An exited process counts as stopped. */
export function isStopped(pid: number): boolean {
  const state = statOf(String(pid))?.[0] ?? "T";
  return "TtZX".includes(state) && childrenOf(pid).every(isStopped);
}

function childrenOf(parent: number): readonly number[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .filter((name) => parentOf(name) === parent)
    .map(Number);
}

function parentOf(pid: string): number | undefined {
  const parent = statOf(pid)?.[1];
  return parent === undefined ? undefined : Number(parent);
}

/**
 * Returns the fields of `/proc/<pid>/stat` after the parenthesized name: state, parent PID and so
 * on.
 */
function statOf(pid: string): readonly string[] | undefined {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  } catch {
    return undefined;
  }
}
