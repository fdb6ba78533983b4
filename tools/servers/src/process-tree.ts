import { execFileSync } from "node:child_process";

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
  const columns = ["-o", "pid=", "-o", "ppid=", "-o", "state="];
  const listing = execFileSync("ps", ["-A", ...columns], { encoding: "utf8" });
  const all = Array.from(listing.matchAll(/(\d+) +(\d+) +(\S+)/g), ([, pid, parent, state]) => ({
    pid: Number(pid),
    parent: Number(parent),
    state: state!,
  }));
  const tree = all.filter(({ pid }) => pid === root);
  for (const { pid } of tree) tree.push(...all.filter(({ parent }) => parent === pid));
  return tree;
}
