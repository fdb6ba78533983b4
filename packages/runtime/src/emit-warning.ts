import { printable } from "./printable.ts";

/** The fields of a log line. */
export interface LogFields {
  /** The kind of event, such as `QUORATE_CLOCK_SKEW`. Codes are stable; messages are not. */
  readonly code: string;
  /** The error that caused the event, if any, under the name that pino serializes. */
  readonly err?: unknown;
  /** What the event concerns, such as `node`, `lock` or `topic`. */
  readonly [name: string]: unknown;
}

/** A destination for warnings. A pino logger and `console` are both suitable. */
export interface Logger {
  /** Something needs attention, and the work continues or is retried. */
  warn(fields: LogFields, message: string): void;
  /** Something has stopped or was given up. */
  error(fields: LogFields, message: string): void;
}

/** The global that holds the logger, so that all copies and versions of this package share it. */
export const LOGGER: unique symbol = Symbol.for("quorate.logger");

/** The globals used for warnings. Browsers have no `process`. */
interface Host {
  readonly process?: { exitCode?: unknown; emitWarning?(message: string, options: object): void };
  readonly console: { warn(message: string): void };
  readonly [LOGGER]?: Logger;
}

type Details = Readonly<Record<string, unknown>>;

/** A logger may forward to a function that logs, such as a cluster's `context.warn`. */
let isLogging = false;

/** Logs a warning or, without a logger, emits a process warning of the type `QuorateWarning`. */
export function emitWarning(code: string, message: string, details?: Details): void {
  if (!tryToLog("warn", code, message, details)) warnProcess(code, message);
}

/** Same as `emitWarning`, at the level `error`. */
export function emitFailure(code: string, message: string, details?: Details): void {
  if (!tryToLog("error", code, message, details)) warnProcess(code, message);
}

/**
 * Reports a node that has failed without a listener. Its process may have nothing left to do, and a
 * supervisor restarts only one that ends with an error.
 */
export function emitNodeFailure(message: string, details: Details): void {
  const { process } = globalThis as unknown as Host;
  if (process) process.exitCode ||= 1;
  emitFailure("QUORATE_NODE_FAILED", message, details);
}

/**
 * Passes an event to the logger. Returns false if there is none, it threw or it caused the event.
 * The caller must then report the event itself.
 */
export function tryToLog(
  level: keyof Logger,
  code: string,
  message: string,
  details?: Details,
): boolean {
  const logger = (globalThis as unknown as Host)[LOGGER];
  if (!logger || isLogging) return false;
  isLogging = true;
  try {
    const logged: unknown = logger[level]({ ...details, code }, printable(message));
    // The promise may be of another realm or library.
    if (logged) Promise.resolve(logged).catch(() => warnProcess(code, message));
    return true;
  } catch {
    return false;
  } finally {
    isLogging = false;
  }
}

/** Whether `setLogger` has set a logger. */
export function hasLogger(): boolean {
  return (globalThis as unknown as Host)[LOGGER] !== undefined;
}

function warnProcess(code: string, message: string): void {
  const { process, console } = globalThis as unknown as Host;
  // A message may quote users' text, which must not forge a line or control the terminal.
  const text = printable(message);
  if (process?.emitWarning) process.emitWarning(text, { type: "QuorateWarning", code });
  else console.warn(text);
}
