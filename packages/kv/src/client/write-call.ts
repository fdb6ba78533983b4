import type { TraceHeaders } from "@quorate/runtime/tracing";
import { type Attempts, type Deadline, Abandoned } from "./attempts.ts";
import type { Caller } from "./call.ts";
import type { ClientSession, ClientSessions } from "./client-sessions.ts";
import type { WriteOutcome } from "./write-outcome.ts";
import { notAccepted, type WriteResult, WriteTask, type Written } from "./write-task.ts";

/** A command for the log, and the receiver of its outcome. */
export interface Write {
  readonly command: Uint8Array;
  readonly deadline: Deadline;
  readonly traceHeaders?: TraceHeaders | undefined;
  settle(outcome: WriteOutcome<WriteResult>): void;
  /** Called instead of `settle`, with an unexpected error. */
  fail(error: unknown): void;
}

/** The parts of the client that a write uses. */
export interface WriteDependencies {
  readonly attempts: Attempts;
  readonly sessions: ClientSessions;
}

/**
 * A write in flight. If its session had expired before it was applied, it restarts in a new one.
 */
export class WriteCall implements Caller<Written> {
  readonly #client: WriteDependencies;
  readonly #write: Write;
  #session: ClientSession | undefined;
  #task: WriteTask | undefined;

  constructor(client: WriteDependencies, write: Write) {
    this.#client = client;
    this.#write = write;
  }

  start(): void {
    const { sessions } = this.#client;
    if (sessions.current) return this.#startIn(sessions.current);
    sessions.open(this.#write.deadline).then(
      (session) =>
        session instanceof Abandoned
          ? this.#write.settle(notAccepted(session))
          : this.#startIn(session),
      (error: unknown) => this.failed(error),
    );
  }

  ended(outcome: Written | Abandoned): void {
    const task = this.#task!;
    task.end();
    if (outcome instanceof Abandoned) return this.#write.settle(task.abandoned(outcome));
    if (outcome.kind === "committed") return this.#write.settle(outcome);
    const mayRestart = outcome.kind === "restart";
    if (mayRestart || outcome.reason === "session-expired") {
      this.#client.sessions.expire(this.#session);
    }
    if (mayRestart) this.start();
    else this.#write.settle(outcome);
  }

  failed(error: unknown): void {
    this.#write.fail(error);
  }

  #startIn(session: ClientSession): void {
    const { command, traceHeaders, deadline } = this.#write;
    this.#session = session;
    this.#task = new WriteTask(command, session, traceHeaders);
    this.#client.attempts.start(this.#task, deadline, this);
  }
}
