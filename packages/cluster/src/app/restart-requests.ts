/**
 * An instance's side of a restart. A gateway asks for one by writing the instance's key in the
 * coordination store. The process that finds the key changed stops. Its successor finds the key
 * when it starts, and deletes it once it has worked for a while.
 */
import { KvError, modRevision, remove } from "@quorate/kv";
import { pause, systemClock } from "@quorate/runtime";
import type { JoinedCluster, Part } from "../nodes/joined-cluster.ts";
import { describeCut, hooksOf, isSupervised, send } from "../supervisor/supervised-program.ts";

export const RESTART_REQUESTS = "quorate/restart/";
/** An instance that stops on request writes its declared `stopTimeoutMs` here, with the request's lease. */
export const STOP_TIMEOUTS = "quorate/stop-timeout/";
/** One that has declared none writes its default limit here, if its job workers have extended it. */
export const EXTENDED_STOPS = "quorate/stop-extended/";
/** An instance whose requested stop exceeds its limit writes a message here, with that lease. */
export const CUT_STOPS = "quorate/stop-cut/";
/** Once it has stopped, an instance writes a second key: that of its request with this suffix. */
export const STOPPED = "/stopped";
const REPORT_TIMEOUT_MS = 1_000;
const POLL_INTERVAL_MS = 1_000;
/**
 * A successor deletes the request only after it has been up for this long, so one that exits sooner
 * does not count as restarted. The delay also lets the other gateways discover the successor.
 */
const SETTLE_MS = 2_000;
/** By default, a stop may take this much longer than a request. The process then exits anyway. */
const STOP_GRACE_MS = 8_000;
/** `EX_TEMPFAIL`. systemd's `Restart=on-failure` does not restart a process that exits with 0. */
const EXIT_RESTART = 75;
const EXIT_FAILED = 1;

/** Makes a part stop its process when a gateway asks for a restart, and limits its stop. */
export function restartOnRequest<S>(
  part: Part<S>,
  limits: {
    readonly stopTimeoutMs: number | undefined;
    readonly requestTimeoutMs: number;
    /** Grows when a job worker starts. */
    readonly workersStopMs: number;
  },
): Part<S> {
  const { stopTimeoutMs, requestTimeoutMs } = limits;
  return async (cluster) => {
    // Without a declared limit, only a requested stop gets one.
    let timeoutMs = stopTimeoutMs;
    // Set once a restart is requested. The keys that this process writes expire with the request.
    let requestLease: number | undefined;
    const restart = (lease: number): void => {
      timeoutMs ??= requestTimeoutMs + STOP_GRACE_MS + limits.workersStopMs;
      const prefix = stopTimeoutMs === undefined ? EXTENDED_STOPS : STOP_TIMEOUTS;
      if (stopTimeoutMs !== undefined || limits.workersStopMs > 0)
        void cluster.coordination.put(prefix + cluster.id, String(timeoutMs), { lease });
      requestLease = lease;
      stopForRestart(timeoutMs);
    };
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
        if (timeoutMs !== undefined) limitStop(cluster, timeoutMs, requestLease);
        await program.drain?.();
      },
      stop: async () => {
        stopping.abort();
        await program.stop();
        if (requestLease === undefined) return;
        const key = RESTART_REQUESTS + cluster.id + STOPPED;
        await cluster.coordination.put(key, "", {
          lease: requestLease,
          timeoutMs: REPORT_TIMEOUT_MS,
        });
      },
    };
  };
}

async function followRequests(
  { id, coordination }: JoinedCluster,
  isSettled: () => boolean,
  restart: (lease: number) => void,
  signal: AbortSignal,
): Promise<void> {
  const key = RESTART_REQUESTS + id;
  // The key's revision at the first read, or 0. A request that exists by then was meant for the
  // predecessor, so this process completes it instead of stopping.
  let revisionAtStart: number | undefined;
  while (!signal.aborted) {
    try {
      const { modRevision: revision = 0, lease = 0 } =
        (await coordination.get(key, { signal })) ?? {};
      revisionAtStart ??= revision;
      if (revision !== 0 && revision !== revisionAtStart) return restart(lease);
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
function stopForRestart(timeoutMs: number): void {
  if (isSupervised()) void send({ restartsWithinMs: timeoutMs });
  else process.once("exit", (code) => void (process.exitCode = code || EXIT_RESTART));
  // On Windows, a real signal would end the process without calling its listeners.
  process.emit("SIGTERM", "SIGTERM");
}

/** Exits if the stop that starts now exceeds its limit. `lease` is that of a request to restart. */
function limitStop(cluster: JoinedCluster, timeoutMs: number, lease: number | undefined): void {
  const exit = async (): Promise<never> => {
    const cut = describeCut(cluster.id, timeoutMs);
    cluster.warn(`exiting: ${cut}`);
    if (lease === undefined) process.exit(EXIT_FAILED);
    const reported = cluster.coordination.put(CUT_STOPS + cluster.id, cut, { lease });
    await pause(systemClock, REPORT_TIMEOUT_MS, [], reported);
    process.exit(EXIT_RESTART);
  };
  setTimeout(() => void exit(), timeoutMs).unref();
}
