/**
 * Process supervision: child processes that are restarted when they exit, the code that runs inside
 * them, and graceful shutdown.
 *
 * @example
 * ```ts fragment
 * import { SupervisedProcess, stopSignal } from "@quorate/cluster";
 *
 * const worker = new SupervisedProcess({ id: "w1", program: "/srv/app/worker.js" });
 * await worker.start(); // resolves when the worker's runSupervised has started its program
 * await stopSignal().received;
 * await worker.stop();
 * ```
 *
 * @packageDocumentation
 */
export { ClusterError, type ClusterErrorCode } from "./cluster-error.ts";
export {
  canPause,
  type LastReport,
  type ProcessEvent,
  type ProcessOptions,
  SupervisedProcess,
} from "./supervisor/supervised-process.ts";
export {
  isSupervised,
  runSupervised,
  type SupervisedProgram,
  type Supervisor,
} from "./supervisor/supervised-program.ts";
export { inheritedNodeFlags } from "./supervisor/child-process.ts";
export { aroundProcessOutput } from "./supervisor/process-output.ts";
export {
  RestartBackoff,
  /** @internal */
  StartLimiter,
  /** @deprecated Use `StartLimiter`. */
  StartLimiter as StartTurns,
} from "./supervisor/restarts.ts";
export { freePorts, isFree, listenLocally, requireFree } from "./supervisor/free-ports.ts";
export {
  lockDirectory,
  /** @deprecated Use `lockDirectory`. */
  lockDirectory as lockFolder,
} from "./supervisor/directory-lock.ts";
export {
  EXIT_INTERRUPTED,
  /** @internal */
  type StopSignal,
  /** @internal */
  stopSignal,
} from "./supervisor/stop-signal.ts";
export { type Heard, Undo } from "./deprecated.ts";
