/** Runs one instance of a declared service or background process, locally or on its own machine. */
import { createKvClient } from "@quorate/kv";
import { CleanupStack } from "@quorate/runtime/internal";
import { pause, systemClock } from "@quorate/runtime";
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import type { ApiRoute, ApiRoutes } from "../gateway/http/api.ts";
import type { ServiceAddress } from "../gateway/http/fetch-service.ts";
import type { JoinedCluster, Part } from "../nodes/joined-cluster.ts";
import { pauseDuringRestore } from "../nodes/backup/pausable-part.ts";
import { setUseLogger } from "../supervisor/application-logger.ts";
import { spareOutsideRequests } from "../supervisor/spared-work.ts";
import {
  declareStopTimeout,
  declareWorkersStop,
  handleUncaught,
  hooksOf,
  type SupervisedProgram,
} from "../supervisor/supervised-program.ts";
import { MAX_BLOCKED_MS, startWatchdog, type WatchdogOptions } from "../supervisor/watchdog.ts";
import { type ClusterPlan, hasRun, invalid } from "./cluster-plan.ts";
import type { ProcessContext, Route, RouteRequest } from "./declaration.ts";
import { openQueue } from "../nodes/open-queue.ts";
import { recordingWrites } from "./request-writes.ts";
import { restartOnRequest } from "./restart-requests.ts";
import { startRun } from "./start-run.ts";
import { withoutParts } from "./stored-parts.ts";

const MAX_TIMER_MS = 2 ** 31 - 1;
/** Leaves room in a timer for the limit that it extends. */
const MAX_WORKER_STOP_MS = 2 ** 30;
/** Default timeout of a store operation. The gateway waits longer, so the service responds first. */
const STORE_TIMEOUT_MS = 5_000;
/** After an uncaught exception, a request with the default timeout still gets its response. */
const MAX_CRASH_DRAIN_MS = 10_000;
const ANY_LOCAL_PORT: ServiceAddress = { host: "127.0.0.1", port: 0 };

/**
 * Returns the part that runs the service or process `name`. It pauses during a restore.
 *
 * @param address where a `fetch` service listens
 */
export function declaredPart(
  plan: ClusterPlan,
  name: string,
  address: ServiceAddress = ANY_LOCAL_PORT,
): Part<object> {
  setUseLogger(plan.declaration.useLogger);
  const { service, process } = plan.kind(name);
  const { stopTimeoutMs: declaredMs } = service ?? process;
  const stopTimeoutMs = declaredMs ? Math.min(declaredMs, MAX_TIMER_MS) : undefined;
  declareStopTimeout(stopTimeoutMs);
  const limits = { stopTimeoutMs, requestTimeoutMs: plan.requestTimeoutMs, workersStopMs: 0 };
  const coverWorker = (timeoutMs: number): void => {
    limits.workersStopMs = Math.min(Math.max(limits.workersStopMs, timeoutMs), MAX_WORKER_STOP_MS);
    declareWorkersStop(limits.workersStopMs);
  };
  const part = pauseDuringRestore<object>(async (cluster) => {
    const cleanup = new CleanupStack();
    const stopping = new AbortController();
    const stop = (): Promise<void> => {
      stopping.abort();
      return cleanup.run();
    };
    try {
      const context = await openContext(plan, cluster, stopping.signal, cleanup);
      // Cleanups run in reverse order. The queue is opened last and so closes before the stores and
      // locks, which its running jobs may need.
      const opened = plan.declaration.queue ? await openQueue(cluster.nodes, cleanup) : undefined;
      Object.assign(context, opened);
      opened?.queue.observeWorkers(coverWorker);
      // The workers finish their jobs before the program's `stop`, which may close what they use.
      const addStop = (program: void | { stop?(): unknown }): void => {
        cleanup.add(() => program?.stop?.());
        cleanup.add(() => opened?.queue.stopWorkers());
      };
      // The watchdog starts after `start`, which may block while it loads data. Its cleanup is
      // added now, so that it runs after the program's `stop` and that is watched too.
      let stopWatchdog: (() => unknown) | undefined;
      cleanup.add(() => stopWatchdog?.());
      const watch = (): void => {
        stopWatchdog ??= startWatchdog({
          id: cluster.id,
          warn: cluster.warn,
          ...limitOf(plan, name),
        });
      };
      if (process && hasRun(process)) watch();
      const program = service
        ? await startService(plan, name, address, context, cleanup, addStop)
        : await (hasRun(process) ? startRun(process, context) : process.start(context));
      if (service) cleanup.add(drainOnUncaught(program as SupervisedProgram, context));
      if (service) cleanup.add(() => program?.stop?.());
      else addStop(program);
      watch();
      return { ...hooksOf(program ?? {}), stop };
    } catch (error) {
      await stop();
      throw error;
    }
  });
  return restartOnRequest(part, limits);
}

/**
 * Lets the requests in flight finish before an uncaught exception ends the process. An immediate
 * exit would reset the request that caused it, and the gateway could retry it on another instance.
 */
function drainOnUncaught(program: SupervisedProgram, { warn, fail }: ProcessContext): () => void {
  let isDraining = false;
  return handleUncaught((error) => {
    if (isDraining) return;
    isDraining = true;
    warn(
      `exiting once the requests have finished, after an uncaught exception: ${messageOf(error)}`,
    );
    const exit = (): never => fail(error as Error);
    void pause(systemClock, MAX_CRASH_DRAIN_MS, [], Promise.resolve(program.drain?.())).then(exit);
  });
}

function limitOf(plan: ClusterPlan, name: string): Pick<WatchdogOptions, "maxBlockedMs" | "kills"> {
  const { service, process } = plan.kind(name);
  const { maxBlockedMs } = service ?? process;
  if (maxBlockedMs !== undefined) return { maxBlockedMs, kills: true };
  if (service) {
    return { maxBlockedMs: Math.max(MAX_BLOCKED_MS, 2 * plan.requestTimeoutMs), kills: true };
  }
  // A process with `start` only gets a warning. It may rely on long synchronous work, which would
  // never finish if each attempt were killed.
  return { maxBlockedMs: MAX_BLOCKED_MS, kills: hasRun(process) };
}

async function openContext(
  plan: ClusterPlan,
  cluster: JoinedCluster<object>,
  signal: AbortSignal,
  cleanup: CleanupStack,
): Promise<ProcessContext> {
  const { transport, ids: nodes } = cluster.nodes;
  const { shards, timeoutMs = STORE_TIMEOUT_MS } = plan.stores(cluster.settings);
  const stores = Object.fromEntries(
    shards.map((store) => [store, createKvClient({ nodes, store, timeoutMs }, { transport })]),
  );
  cleanup.add(() => Promise.all(Object.values(stores).map((store) => store.stop())));
  const settings = withoutParts(cluster.settings);
  const { locks: lockOptions = {} } = plan.declaration;
  if (lockOptions === false) {
    return {
      ...cluster,
      settings,
      stores,
      signal,
      get locks(): never {
        throw invalid("context.locks is not available, because the declaration has locks: false");
      },
    };
  }
  const { createLocks } = await import("@quorate/distributed-lock");
  const { createQuorateStore } = await import("@quorate/distributed-lock/quorate");
  const locks = createLocks(createQuorateStore(cluster.coordination), {
    metadata: cluster.id,
    ...lockOptions,
  });
  cleanup.add(() => locks.stop());
  return { ...cluster, settings, stores, signal, locks };
}

async function startService(
  plan: ClusterPlan,
  name: string,
  address: ServiceAddress,
  context: ProcessContext,
  cleanup: CleanupStack,
  addStop: (started: void | { stop?(): unknown }) => void,
): Promise<SupervisedProgram> {
  const { fetch, routes = {}, start, registeredAs = name, maxBlockedMs } = plan.kind(name).service!;
  const { requestTimeoutMs: timeoutMs } = plan;
  const started = await start?.(context);
  // Without a declared limit, the watchdog kills only for code of a request that has no response.
  if (maxBlockedMs === undefined) spareOutsideRequests();
  addStop(started);
  if (fetch) {
    const { serveFetch } = await import("../gateway/http/fetch-service.ts");
    const { registerInstance } = await import("../gateway/http/registration.ts");
    const { id, warn } = context;
    // One request's bug must not end the process, and with it the other requests in flight.
    const log = (error: unknown): void =>
      warn(`unhandled rejection: ${(error instanceof Error && error.stack) || messageOf(error)}`);
    process.on("unhandledRejection", log);
    cleanup.add(() => process.off("unhandledRejection", log));
    const handle = (request: Request): ReturnType<typeof fetch> =>
      recordingWrites(() => fetch(request, context));
    const instance = await serveFetch(
      { id, name, handle, timeoutMs: plan.fetchTimeoutMs, warn },
      address,
    );
    return registerInstance(registeredAs, instance, context);
  }
  const { startRegisteredApi } = await import("../gateway/http/registered-api.ts");
  const declared: ApiRoutes = Object.fromEntries(
    Object.entries(routes).map(([key, route]) => [key, bindRoute(key, route, context)]),
  );
  return startRegisteredApi(registeredAs, declared, context, timeoutMs);
}

/** Passes the context to a route's handler, and checks that the handler returns a response. */
export function bindRoute(name: string, route: Route, context: ProcessContext): ApiRoute {
  const { schemas = {}, handle } = typeof route === "function" ? { handle: route } : route;
  return {
    schemas,
    handle: async (request) => {
      const response = await recordingWrites(() => handle(request as RouteRequest, context));
      if (Number.isInteger(response?.status) && response.headers) return response;
      const expected = "respond(status, value) or problem(status, detail)";
      throw new TypeError(`${name} must return ${expected}, not ${describeValue(response)}`);
    },
  };
}
