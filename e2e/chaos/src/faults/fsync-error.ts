import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { integerBetween } from "@quorate/runtime";
import { pause } from "../pause.ts";
import { runCommand, failureReason } from "../system-command.ts";
import { pickVictim, type Fault } from "./fault.ts";

/** All system calls that make data durable. Includes writes, because the log uses O_DSYNC. */
const CALLS = "fsync,fdatasync,pwrite64,pwritev";
/** Maximum number of calls per thread that succeed before the first failure. */
const MAX_SUCCESSFUL_CALLS = 20;
/**
 * Timeout for the node to exit. It may have just started, and on a busy machine its first write can
 * take a while.
 */
const EXIT_TIMEOUT_MS = 30_000;
const POLL_MS = 100;

/**
 * Uses strace to fail all of one node's durable writes with EIO, from a random call onward. The
 * node must stop, because the state on disk is unknown after a failed sync and the next sync may
 * falsely report success (Rebello et al., USENIX ATC 2020). Healing restarts the node from disk.
 */
export const fsyncError: Fault = {
  unavailable: () => failureReason(probeStrace),
  inject: async (context) => {
    const { cluster, random, signal } = context;
    const when = integerBetween(random, 1, MAX_SUCCESSFUL_CALLS);
    const victim = await pickVictim(context);
    // The node may have just crashed for another reason, so wait for it to restart.
    while (!victim.isUp && !signal.aborted) await pause(POLL_MS, signal);
    if (!victim.isUp) return async () => {};
    victim.expectExit();
    let hasExited = false;
    const exited = new Promise<void>((resolve) => {
      victim.onEvent(({ kind }) => {
        hasExited ||= kind === "ended" || kind === "halted";
        if (hasExited) resolve();
      });
    });
    const strace = await attach(victim.pid, `inject=${CALLS}:error=EIO:when=${when}+`);
    return async () => {
      // Clients stop when the run ends, so the node may then have no write left to fail on.
      await Promise.race([exited, pause(EXIT_TIMEOUT_MS, signal)]);
      if (!hasExited && !signal.aborted) {
        cluster.crashes.push({
          node: victim.id,
          reason: "the node kept running after its durable writes failed",
        });
      }
      await victim.takeDown(); // strace exits with the traced process
      await strace.closed;
      victim.bringUp();
    };
  },
};

/** @throws {Error} If strace cannot attach to a running process. */
async function probeStrace(): Promise<void> {
  await runCommand("strace", "-V");
  const idle = spawn("sleep", ["10"], { stdio: "ignore" });
  try {
    await attach(idle.pid, `inject=${CALLS}:error=EIO`);
  } finally {
    idle.kill("SIGKILL");
  }
}

/**
 * Attaches strace, and resolves once every thread of the process is traced.
 *
 * @throws {Error} With strace's error message, if it cannot attach.
 */
async function attach(
  pid: number | undefined,
  inject: string,
): Promise<{ readonly closed: Promise<unknown> }> {
  const options = ["-f", "-o", "/dev/null", "-e", `trace=${CALLS}`, "-e", inject];
  const strace: ChildProcess = spawn("strace", [...options, "-p", String(pid)], {
    stdio: ["ignore", "ignore", "pipe"],
  });
  const closed = once(strace, "close");
  const [output] = await Promise.race([once(strace.stderr!, "data"), closed]);
  if (!/attached/.test(String(output))) throw new Error(String(output).trim().split("\n")[0]);
  return { closed };
}
