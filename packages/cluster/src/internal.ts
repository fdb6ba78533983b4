/** Process supervision, for sibling packages. Any release can change it. */
export { encodePartStart, type PartStart } from "./nodes/part-start.ts";
export { lockDirectory } from "./supervisor/directory-lock.ts";
export { freePorts } from "./supervisor/free-ports.ts";
export { EXIT_INTERRUPTED, stopSignal } from "./supervisor/stop-signal.ts";
export { canPause, SupervisedProcess } from "./supervisor/supervised-process.ts";
export { isSupervised, runSupervised } from "./supervisor/supervised-program.ts";
