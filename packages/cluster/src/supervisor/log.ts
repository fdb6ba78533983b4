import { pino } from "pino";
import { redactError, redactJson } from "./redaction.ts";

export type LogLevel = "debug" | "info" | "warn" | "error";

export const LOG_LEVELS: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/** A logger. Each call writes one line of JSON with `time`, `level`, `msg` and the fields. */
export type Log = Readonly<Record<LogLevel, (message: string, fields?: object) => void>>;

/** Options for `createLog`. */
export interface LogOptions {
  /** The lowest level that is written. @default "info" */
  readonly level?: LogLevel;
  /** Fields added to every line, such as the process name. */
  readonly fields?: Readonly<Record<string, string>>;
  /** Called with each line, including its newline. @default writes to stdout */
  readonly write?: (line: string) => void;
}

/** Characters that JSON allows unescaped but terminals may treat as commands or line breaks. */
const CONTROLS = /[\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/** Creates a JSON logger. Input can never add a line or a control character to the log. */
export function createLog({ level = "info", fields, write }: LogOptions = {}): Log {
  const print = write ?? ((line: string) => void process.stdout.write(line));
  const logger = pino(
    {
      level,
      base: fields ?? null,
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
      serializers: {
        error: (error: Error) =>
          pino.stdSerializers.errWithCause(error instanceof Error ? redactError(error) : error),
      },
    },
    { write: (line) => print(`${redactJson(line.trimEnd()).replaceAll(CONTROLS, escaped)}\n`) },
  );
  const method =
    (name: LogLevel) =>
    (message: string, more: object = {}): void =>
      logger[name](more, message);
  return {
    debug: method("debug"),
    info: method("info"),
    warn: method("warn"),
    error: method("error"),
  };
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
