import { pino } from "pino";

export type LogLevel = "debug" | "info" | "warn" | "error";

export const LOG_LEVELS: readonly LogLevel[] = ["debug", "info", "warn", "error"];

/** Writes a line of JSON for each call: `time`, `level`, `msg`, and the fields. */
export type Log = Readonly<Record<LogLevel, (message: string, fields?: object) => void>>;

/** How a log is written. */
export interface LogOptions {
  /** What is below it is not written. @default "info" */
  readonly level?: LogLevel;
  /** In each line, such as who writes. */
  readonly fields?: Readonly<Record<string, string>>;
  /** Given whole lines, each with its end. @default to standard output */
  readonly write?: (line: string) => void;
}

/** Fields that are never written, at the top or one level down, whoever passes them. */
const SECRETS = ["authorization", "cookie", "key", "password", "secret", "token"];
/** What JSON lets pass, and some terminals and readers take for a command or another line. */
const CONTROLS = /[\u007f-\u009f\u2028\u2029\u202a-\u202e\u2066-\u2069]/g;

/** Whatever people sent stays text: a line is one line, and has no control characters. */
export function createLog({ level = "info", fields, write }: LogOptions = {}): Log {
  const print = write ?? ((line: string) => void process.stdout.write(line));
  const lines = pino(
    {
      level,
      base: fields ?? null,
      timestamp: () => `,"time":"${new Date().toISOString()}"`,
      formatters: { level: (label) => ({ level: label }) },
      redact: { paths: SECRETS.flatMap((name) => [name, `*.${name}`]), censor: "[secret]" },
      serializers: { error: pino.stdSerializers.errWithCause },
    },
    { write: (line) => print(line.replaceAll(CONTROLS, escaped)) },
  );
  const at =
    (name: LogLevel) =>
    (message: string, more: object = {}): void =>
      lines[name](more, message);
  return { debug: at("debug"), info: at("info"), warn: at("warn"), error: at("error") };
}

function escaped(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
}
