import { QuorateError } from "@quorate/runtime/errors";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { ClusterError, validate } from "../cluster-error.ts";
import { runBeforeExit } from "./before-exit.ts";

/** The environment variable that a `SupervisedProcess` sets for its child. */
export const SUPERVISED_VARIABLE = "QUORATE_SUPERVISED";
/** Starts a stderr line that the supervisor reports as the exit reason instead of printing it. */
export const EXIT_REASON_PREFIX = "quorate-exit-reason: ";
/** The time that a process has to exit after its supervisor disconnects, unless it declares one. */
export const STOP_TIMEOUT_MS = 5_000;
const EXIT_FAILED = 1;

/** An IPC message from a program to its supervisor. */
export type ProgramMessage =
  | "ready"
  | { readonly report: unknown }
  | { readonly halt: unknown }
  /** The program stops, within this time, because an operator requested a restart. */
  | { readonly restartsWithinMs: number }
  /** The program has the option `stopTimeoutMs`, which is null if it is not set. */
  | { readonly stopTimeoutMs: number | null }
  /** The time that the program's job workers may need to stop. It extends the default limits. */
  | { readonly workersStopMs: number }
  | { readonly answer: unknown; readonly to: number }
  | { readonly failure: string; readonly to: number };

/** An IPC message from a supervisor to its program. */
export type SupervisorMessage =
  | { readonly tell: unknown }
  | { readonly ask: unknown; readonly number: number };

/** A program that is running in a supervised process. */
export interface SupervisedProgram {
  /** Called with each message passed to `SupervisedProcess.send`. */
  onMessage?(message: unknown): void;
  /** Handles a request passed to `SupervisedProcess.request` and returns the response. */
  onRequest?(request: unknown): unknown;
  /** Called before `stop` after SIGTERM, so that clients can finish their requests. */
  drain?(): Promise<void>;
  stop(): Promise<void>;
}

/** Returns a program's optional methods. A spread would drop those of a class instance. */
export function hooksOf(program: Omit<SupervisedProgram, "stop">): Omit<SupervisedProgram, "stop"> {
  const onMessage = program.onMessage?.bind(program);
  const onRequest = program.onRequest?.bind(program);
  return {
    ...(onMessage && { onMessage }),
    ...(onRequest && { onRequest }),
    ...(program.drain && { drain: program.drain.bind(program) }),
  };
}

/** A program's handle on its supervisor. Messages are discarded if there is no supervisor. */
export interface Supervisor {
  /** Sends a JSON value, which the supervisor sees as `SupervisedProcess.lastReport`. */
  readonly report: (report: unknown) => void;
  /** Exits with an error. The process is not restarted automatically, because `reason` needs repair. */
  readonly halt: (reason: unknown, error: Error) => Promise<never>;
  /** Exits with an error. The supervisor restarts the process. */
  readonly fail: (error: Error) => never;
}

/**
 * Returns true if a `SupervisedProcess` started this process. Use it instead of testing
 * `process.send`, which `node --watch`, pm2 and test runners also define.
 */
export function isSupervised(): boolean {
  return process.send !== undefined && process.env[SUPERVISED_VARIABLE] === "1";
}

/**
 * Runs a program in a process that a `SupervisedProcess` started. Calls `start`, reports that the
 * program is up, and stops it on SIGTERM or when the supervisor disconnects or dies. Without a
 * supervisor, Ctrl-C also stops it. The process then exits, so the promise never resolves.
 */
export async function runSupervised(
  start: (supervisor: Supervisor) => Promise<SupervisedProgram>,
): Promise<void> {
  validate.argument("start", start, is.function);
  let isUp = false;
  const fail = (error: unknown): never => exitWithError(error, isUp);
  const halt = async (reason: unknown, error: Error): Promise<never> => {
    await send({ halt: reason });
    return fail(error);
  };
  failOnUncaught(fail);
  const stopped = stopRequest();
  if (process.send && !process.connected) {
    fail(new ClusterError("node-failed", "the parent process has exited"));
  }
  if (isSupervised()) {
    for (const out of [process.stdout, process.stderr]) prepareOutput(out);
    // A supervisor that has died cannot kill a program whose `stop` hangs.
    process.once("disconnect", () =>
      setTimeout(() => process.exit(EXIT_FAILED), stopTimeoutMs ?? STOP_TIMEOUT_MS + workersStopMs),
    );
  }
  // A program that is still starting exits immediately: it may be waiting for peers indefinitely.
  void stopped.then(() => isUp || process.exit(0));
  const program = await start({ report: (report) => void send({ report }), halt, fail }).catch(
    fail,
  );
  isUp = true;
  // Node.js queues the messages that arrive before there is a listener.
  process.on("message", (message: SupervisorMessage | null) => {
    if (typeof message !== "object" || message === null) return;
    if ("number" in message) void respond(program, message);
    else if ("tell" in message) hooksOf(program).onMessage?.(message.tell);
  });
  void send("ready");
  if ((await stopped) === "signal") await program.drain?.();
  await program.stop();
  await runBeforeExit();
  process.exit(0);
}

let stopTimeoutMs: number | undefined;
let workersStopMs = 0;

/**
 * Applies this program's option `stopTimeoutMs`, and sends it to the supervisor, which may have
 * loaded an older version of the declaration.
 */
export function declareStopTimeout(declaredMs: number | undefined): void {
  stopTimeoutMs = declaredMs;
  if (isSupervised()) void send({ stopTimeoutMs: declaredMs ?? null });
}

/** Extends the default limits of a stop by the time that this program's job workers may need. */
export function declareWorkersStop(timeoutMs: number): void {
  workersStopMs = timeoutMs;
  if (isSupervised()) void send({ workersStopMs });
}

/** Describes a stop that exceeded its limit. */
export function describeCut(subject: string, timeoutMs: number, hasOption = true): string {
  const advice = hasOption ? "; raise its stopTimeoutMs if its work needs more time" : "";
  return `${subject} did not stop within ${timeoutMs} ms${advice}`;
}

let isUncaughtHandled = false;

/** Calls `fail` for an uncaught exception, unless `handleUncaught` has taken them over. */
export function failOnUncaught(fail: (error: unknown) => never): void {
  process.on("uncaughtException", (error) => {
    if (!isUncaughtHandled) fail(error);
  });
}

/** Leaves it to `handler` to end the process after an uncaught exception, until it unsubscribes. */
export function handleUncaught(handler: (error: unknown) => void): () => void {
  isUncaughtHandled = true;
  process.on("uncaughtException", handler);
  return () => {
    isUncaughtHandled = false;
    process.off("uncaughtException", handler);
  };
}

function prepareOutput(out: NodeJS.WriteStream): void {
  // Logging during shutdown must not fail because the supervisor that read it has died.
  out.on("error", () => {});
  // Otherwise Node.js buffers what a full pipe does not take, and an exit discards that buffer.
  const handle = Reflect.get(out, "_handle") as { setBlocking?(isOn: boolean): void } | undefined;
  handle?.setBlocking?.(true);
}

function stopRequest(): Promise<"disconnect" | "signal"> {
  return new Promise((resolve) => {
    // No process outlives its supervisor, however the supervisor exited.
    process.once("disconnect", () => resolve("disconnect"));
    process.once("SIGTERM", () => resolve("signal"));
    // A terminal sends Ctrl-C to every process. If there is a supervisor, it decides what happens.
    process.on("SIGINT", () => {
      if (!isSupervised()) resolve("signal");
    });
  });
}

async function respond(
  program: SupervisedProgram,
  { ask: request, number: to }: Extract<SupervisorMessage, { readonly ask: unknown }>,
): Promise<void> {
  try {
    const { onRequest } = hooksOf(program);
    if (!onRequest) throw new Error("the program has no `onRequest` handler");
    await send({ answer: await onRequest(request), to });
  } catch (error) {
    await send({ failure: messageOf(error), to });
  }
}

/** Resolves once the message is sent, so the process may exit immediately afterwards. */
export function send(message: ProgramMessage): Promise<void> {
  return new Promise((resolve) => {
    if (process.connected) process.send?.(message, undefined, undefined, () => resolve());
    else resolve();
  });
}

/** Writes the message last, because the supervisor takes the last line as the exit reason. */
function exitWithError(error: unknown, isUp: boolean): never {
  const reason = describeWithCauses(error);
  // An expected startup failure, such as a port in use, is reported once, by the supervisor.
  const isExpected = isSupervised() && !isUp && error instanceof QuorateError;
  if (!isExpected) {
    process.stderr.write(`${error instanceof Error ? `${error.stack}\n` : ""}${reason}\n`);
  }
  if (isSupervised()) {
    process.stderr.write(`\n${EXIT_REASON_PREFIX}${reason.replaceAll(/\s*\n\s*/g, " ")}\n`);
  }
  process.exit(EXIT_FAILED);
}

/** Appends the messages of the causes, which often name the real problem, such as a full disk. */
function describeWithCauses(error: unknown): string {
  const message = messageOf(error);
  if (!(error instanceof Error && error.cause instanceof Error)) return message;
  if (message.includes(error.cause.message)) return message;
  return `${message}: ${describeWithCauses(error.cause)}`;
}
