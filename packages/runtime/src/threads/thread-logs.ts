// Passes the warnings of worker threads to the logger of the thread that started them.
import type { Clock } from "../clock.ts";
import { emitFailure, emitWarning, type LogFields, type Logger } from "../emit-warning.ts";
import { setLogger } from "../logger.ts";
import { systemClock } from "../system-clock.ts";

export interface LogLine {
  readonly level: keyof Logger;
  readonly fields: LogFields;
  readonly message: string;
}

/** Lines that are remembered in order to recognize copies. The oldest is evicted first. */
const MAX_REMEMBERED_LINES = 1_000;
/** The same line is logged again after this time, because it then reports a new event. */
const COPY_WINDOW_MS = 60_000;

/** Makes `send` this thread's logger. Use it only if the parent has a logger. */
export function forwardLogs(send: (line: LogLine) => void): void {
  const forward = (level: keyof Logger) => (fields: LogFields, message: string) => {
    try {
      send({ level, fields, message });
    } catch {
      send({ level, fields: { code: fields.code }, message }); // A field cannot be cloned.
    }
  };
  setLogger({ warn: forward("warn"), error: forward("error") });
}

/** Logs the lines of one run's threads. They all run the same code, so copies are dropped. */
export class ThreadLogs {
  readonly #clock: Clock;
  readonly #loggedAtMs = new Map<string, number>();

  constructor(clock: Clock = systemClock) {
    this.#clock = clock;
  }

  log({ level, fields, message }: LogLine): void {
    const logged = this.#loggedAtMs;
    const nowMs = this.#clock.now();
    if (nowMs - (logged.get(message) ?? -Infinity) < COPY_WINDOW_MS) return;
    logged.set(message, nowMs);
    if (logged.size > MAX_REMEMBERED_LINES) logged.delete(logged.keys().next().value!);
    (level === "error" ? emitFailure : emitWarning)(fields.code, message, fields);
  }
}
