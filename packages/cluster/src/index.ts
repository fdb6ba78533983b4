/**
 * What any cluster of processes needs: a supervisor that starts them again, the life of such a process as it is
 * seen from within, and an orderly end.
 *
 * @example
 * ```ts fragment
 * import { SupervisedProcess, stopSignal } from "@quorate/cluster";
 *
 * const worker = new SupervisedProcess({ id: "w1", program: "/srv/app/worker.js" });
 * await worker.start(); // up: it has called runSupervised
 * await stopSignal().received;
 * await worker.stop();
 * ```
 *
 * @packageDocumentation
 */
export { ClusterError, type ClusterErrorCode } from "./cluster-error.ts";
export {
  type Heard,
  inheritedNodeFlags,
  type ProcessEvent,
  type ProcessOptions,
  SupervisedProcess,
} from "./supervisor/supervised-process.ts";
export {
  runSupervised,
  type SupervisedProgram,
  type Supervisor,
} from "./supervisor/supervised-program.ts";
export { RestartBackoff, StartTurns } from "./supervisor/restarts.ts";
export { freePorts, isFree, listenLocally, requireFree } from "./supervisor/free-ports.ts";
export { lockFolder } from "./supervisor/folder-lock.ts";
export { EXIT_INTERRUPTED, type StopSignal, stopSignal } from "./supervisor/stop-signal.ts";
export { Undo } from "./supervisor/undo.ts";
