import { hasLogger, type LogFields, setLogger } from "@quorate/runtime";
import type { Log } from "../../supervisor/log.ts";

/**
 * Writes each process warning to `log`, and each warning of Quorate's packages with its fields,
 * unless the application has called `setLogger`.
 */
export function logWarnings(log: Log): void {
  const logged = new WeakSet<Error>();
  // The default listener writes lines that are not JSON.
  process.removeAllListeners("warning");
  process.on("warning", (error) => {
    if (!logged.has(error)) log.warn(error.message, { error });
  });
  if (hasLogger()) return;
  const method =
    (level: "warn" | "error") =>
    (fields: LogFields, message: string): void => {
      const { code } = fields;
      const error = Object.assign(new Error(message), { name: "QuorateWarning", code });
      log[level](message, { ...fields, error });
      // Applications may have a listener of their own.
      logged.add(error);
      process.emitWarning(error);
    };
  setLogger({ warn: method("warn"), error: method("error") });
}
