import { ClusterError } from "../cluster-error.ts";

const EXIT_FAILED = 1;

/** What a program tells the process that supervises it. */
export type ProgramMessage =
  | "ready"
  | { readonly report: unknown }
  | { readonly halt: unknown }
  | { readonly answer: unknown; readonly to: number }
  | { readonly failure: string; readonly to: number };

/** What a program is told by the process that supervises it. */
export type SupervisorMessage =
  | { readonly tell: unknown }
  | { readonly ask: unknown; readonly number: number };

/** What runs in a supervised process. */
export interface SupervisedProgram {
  /** Gets what `SupervisedProcess.tell` was given. */
  told?(message: unknown): void;
  /** Answers `SupervisedProcess.ask`. */
  asked?(request: unknown): unknown;
  /** Called before `stop` when SIGTERM is why it ends: its clients may still need it for a moment. */
  drain?(): Promise<void>;
  stop(): Promise<void>;
}

/** The process that supervises this one; nobody hears what is said to it in a process that has none. */
export interface Supervisor {
  /** Has it know something, as JSON: `SupervisedProcess.heard`. */
  readonly report: (report: unknown) => void;
  /** Ends this process with an error, and it is not started again before somebody has put `reason` right. */
  readonly halt: (reason: unknown, error: Error) => Promise<never>;
  /** Ends this process with an error; it is started again. */
  readonly fail: (error: Error) => never;
}

/**
 * The life of a program that a `SupervisedProcess` runs: it starts, says that it is up, and stops when its
 * supervisor disconnects or ends, or by SIGTERM. Run by hand, it also stops by Ctrl-C. Then the process exits.
 */
export async function runSupervised(
  start: (supervisor: Supervisor) => Promise<SupervisedProgram>,
): Promise<void> {
  process.on("uncaughtException", fail);
  const ended = new Promise<"orphaned" | "told">((resolve) => {
    // Without its supervisor no process goes on: none stays behind, however that one ended.
    process.once("disconnect", () => resolve("orphaned"));
    process.once("SIGTERM", () => resolve("told"));
    // Ctrl-C reaches all processes of a terminal: a supervisor decides what it means.
    process.on("SIGINT", () => {
      if (!process.send) resolve("told");
    });
  });
  if (process.send && !process.connected) {
    fail(new ClusterError("node-failed", "the process that started it is gone"));
  }
  // What has not begun is not ended in order: it may wait for others for long.
  let isUp = false;
  void ended.then(() => isUp || process.exit(0));
  const program = await start({ report, halt, fail }).catch(fail);
  isUp = true;
  // Node keeps what comes before there is a listener.
  process.on("message", (message: SupervisorMessage) => {
    if ("tell" in message) program.told?.(message.tell);
    else void answer(program, message);
  });
  void send("ready");
  if ((await ended) === "told") await program.drain?.();
  await program.stop();
  process.exit(0);
}

async function answer(
  program: SupervisedProgram,
  { ask, number: to }: Extract<SupervisorMessage, { readonly ask: unknown }>,
): Promise<void> {
  try {
    if (!program.asked) throw new Error("this process answers no questions");
    await send({ answer: await program.asked(ask), to });
  } catch (error) {
    await send({ failure: (error as Error).message, to });
  }
}

function report(news: unknown): void {
  void send({ report: news });
}

async function halt(reason: unknown, error: Error): Promise<never> {
  await send({ halt: reason });
  return fail(error);
}

/** Resolves when the supervisor will hear it, also if this process ends at once. */
function send(message: ProgramMessage): Promise<void> {
  return new Promise((resolve) => {
    if (process.connected) process.send?.(message, undefined, undefined, () => resolve());
    else resolve();
  });
}

/** The message comes last: that line is what the supervisor shows. */
function fail(error: Error): never {
  process.stderr.write(`${error.stack}\n${withCauses(error)}\n`);
  process.exit(EXIT_FAILED);
}

/** What went wrong, and what made it go wrong where that is not said yet: "the disk is full" is mostly there. */
function withCauses({ message, cause }: Error): string {
  if (!(cause instanceof Error)) return message;
  const why = withCauses(cause);
  return message.includes(cause.message) ? message : `${message}: ${why}`;
}
