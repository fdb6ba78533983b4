/**
 * Keeps services away from half-restored data. A restore writes a marker key before its first
 * write and deletes it after its last. A working process holds a leased key, which it can write
 * only while the marker is absent. So once the marker exists and no such key is left, no process
 * is working, and none can start.
 *
 * A process's directory describes the stores as they were before the restore. Each process
 * therefore moves its directory aside before it first works with the restored data.
 */
import { type KvClient, put, remove, utf8, version, withPrefix } from "@quorate/kv";
import { pause, systemClock } from "@quorate/runtime";
import { ClusterError } from "../../cluster-error.ts";

export const RESTORE_MARKER = "quorate/restore";
/**
 * Written when a restore finishes. Each process writes `RESTORED/ID` once it has a new directory.
 * No restore copies these keys, because they start with `RESTORE_MARKER`.
 */
export const RESTORED = "quorate/restored";
export const WORKING = "quorate/working/";
export const RETRY_INTERVAL_MS = 100;
const PAUSE_TIMEOUT_MS = 60_000;

/**
 * Rejects a cluster into which a restore is running, or has failed.
 *
 * @throws {ClusterError} `bad-input`.
 */
export async function requireNoRestore(coordination: KvClient): Promise<void> {
  if (await coordination.get(RESTORE_MARKER, { timeoutMs: PAUSE_TIMEOUT_MS })) throw unfinished();
}

function unfinished(): ClusterError {
  return new ClusterError(
    "bad-input",
    "this cluster holds an unfinished restore; unless that restore is still running, " +
      "stop the cluster, delete its data, and restore into a new one",
  );
}

/** @throws {ClusterError} `bad-input` if the marker exists, `not-ready`. */
export async function markRestore(coordination: KvClient): Promise<void> {
  const outcome = await coordination.transaction({
    compares: [version(RESTORE_MARKER, "=", 0)],
    success: [put(RESTORE_MARKER, "")],
    failure: [],
  });
  if (outcome.kind !== "committed") {
    throw new ClusterError("not-ready", `the restore could not start: ${outcome.reason}`);
  }
  if (!outcome.result.succeeded) throw unfinished();
}

/** @throws {ClusterError} `not-ready` if a process is still working after a minute. */
export async function untilPaused(coordination: KvClient): Promise<void> {
  const deadlineMs = systemClock.now() + PAUSE_TIMEOUT_MS;
  for (;;) {
    const { kvs } = await coordination.range(withPrefix(WORKING));
    if (kvs.length === 0) return;
    if (systemClock.now() > deadlineMs) {
      const names = kvs.map(({ key }) => utf8(key).slice(WORKING.length)).join(", ");
      throw new ClusterError("not-ready", `${names} did not pause; nothing was restored`);
    }
    await pause(systemClock, RETRY_INTERVAL_MS, []);
  }
}

/** Lets the processes resume, after a restore that has written everything or nothing. */
export async function unmarkRestore(
  coordination: KvClient,
  written: "everything" | "nothing",
): Promise<void> {
  const success = [remove(RESTORE_MARKER), ...(written === "nothing" ? [] : [put(RESTORED, "")])];
  const outcome = await coordination.transaction(
    { compares: [], success, failure: [] },
    { timeoutMs: PAUSE_TIMEOUT_MS },
  );
  if (outcome.kind === "committed") return;
  throw new ClusterError("not-ready", `the services may still be paused: ${outcome.reason}`);
}
