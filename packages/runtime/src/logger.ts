import { is } from "./options/rules.ts";
import { LOGGER, type Logger } from "./emit-warning.ts";
import { validate } from "./runtime-error.ts";

const RULE = is.object("a logger with warn and error methods", ["warn", "error"]);

/**
 * Sends the warnings of all Quorate packages in this thread to `logger`, instead of emitting
 * process warnings. `undefined` restores the default. A failure for which you have given a
 * callback, such as `onError`, goes only to that callback.
 *
 * @throws {RuntimeError} `invalid-option`.
 */
export function setLogger(logger: Logger | undefined): void {
  if (logger !== undefined) validate.argument("logger", logger, RULE);
  Object.assign(globalThis, { [LOGGER]: logger });
}
