import { printable, tryToLog } from "@quorate/runtime/internal";
import { describeFailure } from "./job-failure.ts";

/** The level at which each warning of a worker or subscriber is logged. */
const LEVELS = {
  QUORATE_DRAIN_INCOMPLETE: "warn",
  QUORATE_JOB_ABANDONED: "warn",
  QUORATE_JOB_DEAD_LETTERED: "error",
  QUORATE_JOB_INTERRUPTED: "warn",
  QUORATE_JOB_RETRY: "warn",
  QUORATE_JOB_UNCONFIRMED: "warn",
  QUORATE_QUEUE_MISSED: "error",
  QUORATE_QUEUE_REVOKED: "warn",
  QUORATE_QUEUE_UNAVAILABLE: "warn",
  QUORATE_QUEUE_UNCOMMITTED: "warn",
} as const;

export type Warn = (
  code: keyof typeof LEVELS,
  warning: Error,
  job?: {
    readonly partition: number;
    readonly offset: number;
    readonly attempt: number;
    readonly jobId?: string;
  },
) => void;

interface WarnerOptions {
  readonly group: string;
  readonly onWarning?: (warning: Error) => void;
}

/**
 * Returns a function that reports to `onWarning`, or else to the logger, or else with a process
 * warning. If `onWarning` throws or rejects, that is reported in the same way.
 */
export function warnerOf(topic: string, { group, onWarning }: WarnerOptions): Warn {
  return (code, warning, job) => {
    const { message, cause } = warning;
    const fields = { topic, group, ...job, ...(cause !== undefined && { err: cause }) };
    if (!onWarning) {
      if (!tryToLog(LEVELS[code], code, message, fields))
        process.emitWarning(Object.assign(warning, { message: printable(message) }));
      return;
    }
    new Promise((resolve) => resolve(onWarning(warning))).catch((err: unknown) => {
      const problem = `onWarning threw ${describeFailure(err)} for: ${message}`;
      if (!tryToLog("warn", "QUORATE_QUEUE_CALLBACK", problem, { ...fields, err }))
        process.emitWarning(printable(problem));
    });
  };
}
