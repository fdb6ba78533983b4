/**
 * An instance's side of a restart. A gateway asks for one by writing the instance's key in the
 * coordination store. The process that finds the key changed stops. Its successor finds the key
 * when it starts, and deletes it once it has worked for a while.
 */
import { KvError, modRevision, remove } from "@quorate/kv";
import { pause, systemClock } from "@quorate/runtime";
import type { JoinedCluster, Part } from "../nodes/parts.ts";
import { hooksOf, isSupervised, send } from "../supervisor/supervised-program.ts";

export const RESTART_REQUESTS = "quorate/restart/";
const POLL_INTERVAL_MS = 1_000;
/** A successor that exits sooner has not come back. Other gateways find it in this time too. */
const SETTLE_MS = 2_000;
/** A stop may take this much longer than a request. The process then exits anyway. */
const STOP_GRACE_MS = 8_000;
/** `EX_TEMPFAIL`. systemd's `Restart=on-failure` does not restart a process that exits with 0. */
const EXIT_RESTART = 75;

/** Makes a part stop its process when a gateway asks for a restart. */
export function restartOnRequest<S>(part: Part<S>, restart: () => void): Part<S> {
  return async (cluster) => {
    const stopping = new AbortController();
    let upSinceMs = Infinity;
    const isSettled = (): boolean => systemClock.now() - upSinceMs >= SETTLE_MS;
    followRequests(cluster, isSettled, restart, stopping.signal).catch(cluster.fail);
    const program = await part(cluster).catch((error: unknown) => {
      stopping.abort();
      throw error;
    });
    upSinceMs = systemClock.now();
    return {
      ...hooksOf(program),
      drain: async () => {
        stopping.abort();
        await program.drain?.();
      },
      stop: () => {
        stopping.abort();
        return program.stop();
      },
    };
  };
}

async function followRequests(
  { id, coordination }: JoinedCluster,
  isSettled: () => boolean,
  restart: () => void,
  signal: AbortSignal,
): Promise<void> {
  const key = RESTART_REQUESTS + id;
  let atStart: number | undefined;
  while (!signal.aborted) {
    try {
      const revision = (await coordination.get(key, { signal }))?.modRevision ?? 0;
      atStart ??= revision;
      if (revision !== 0 && revision !== atStart) return restart();
      if (revision !== 0 && isSettled()) {
        const compares = [modRevision(key, "=", revision)];
        await coordination.transaction({ compares, success: [remove(key)], failure: [] });
      }
    } catch (error) {
      if (!(error instanceof KvError || signal.aborted)) throw error;
    }
    await pause(systemClock, POLL_INTERVAL_MS, [signal]);
  }
}

/** Stops this process as SIGTERM does, but so that whatever runs it starts it again. */
export function stopForRestart(requestTimeoutMs: number): void {
  const timeoutMs = requestTimeoutMs + STOP_GRACE_MS;
  setTimeout(() => process.exit(EXIT_RESTART), timeoutMs).unref();
  if (isSupervised()) void send({ restartsWithinMs: timeoutMs });
  else process.once("exit", (code) => void (process.exitCode = code || EXIT_RESTART));
  // On Windows, a real signal would end the process without calling its listeners.
  process.emit("SIGTERM", "SIGTERM");
}
