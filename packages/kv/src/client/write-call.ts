import type { TraceHeaders } from "@quorate/runtime/tracing";
import type { CommandResult } from "../operation-result.ts";
import { type Attempts, type CallDeadline, Abandoned } from "./attempts.ts";
import type { Caller } from "./call.ts";
import type { CallLimits } from "./call-limits.ts";
import type { ClientSession, ClientSessions } from "./client-sessions.ts";
import { expected } from "./expected.ts";
import type { WriteOutcome } from "./write-outcome.ts";
import { notAccepted, WriteTask, type Written } from "./write-task.ts";

/** The result type of a command kind. */
export type ResultOf<K> = Extract<CommandResult, { readonly kind: K }>;

/** The parts of the client that a write uses. */
export interface WriteDependencies {
  readonly attempts: Attempts;
  readonly sessions: ClientSessions;
  readonly limits: CallLimits;
}

/**
 * A write in flight. If its session had expired before it was applied, it restarts in a new one.
 */
export class WriteCall<K extends CommandResult["kind"]> implements Caller<Written> {
  readonly #client: WriteDependencies;
  readonly #kind: K;
  readonly #command: Uint8Array;
  readonly #traceHeaders: TraceHeaders | undefined;
  readonly #deadline: CallDeadline;
  readonly #resolve: (outcome: WriteOutcome<ResultOf<K>>) => void;
  readonly #reject: (error: unknown) => void;
  #session: ClientSession | undefined;
  #task: WriteTask | undefined;

  constructor(
    client: WriteDependencies,
    {
      kind,
      command,
      traceHeaders,
    }: {
      readonly kind: K;
      readonly command: Uint8Array;
      readonly traceHeaders: TraceHeaders | undefined;
    },
    deadline: CallDeadline,
    resolve: (outcome: WriteOutcome<ResultOf<K>>) => void,
    reject: (error: unknown) => void,
  ) {
    this.#client = client;
    this.#kind = kind;
    this.#command = command;
    this.#traceHeaders = traceHeaders;
    this.#deadline = deadline;
    this.#resolve = resolve;
    this.#reject = reject;
  }

  start(): void {
    const { sessions } = this.#client;
    if (sessions.current) return this.#startIn(sessions.current);
    sessions.open(this.#deadline).then(
      (session) =>
        session instanceof Abandoned ? this.#settle(notAccepted(session)) : this.#startIn(session),
      (error: unknown) => this.failed(error),
    );
  }

  ended(outcome: Written | Abandoned): void {
    const task = this.#task!;
    task.end();
    if (outcome instanceof Abandoned) return this.#settle(task.abandoned(outcome));
    if (outcome.kind === "committed") {
      const { kind, index, result } = outcome;
      return this.#settle({ kind, index, result: expected(result, this.#kind) });
    }
    const mayRestart = outcome.kind === "restart";
    if (mayRestart || outcome.reason === "session-expired") {
      this.#client.sessions.expire(this.#session);
    }
    if (mayRestart) this.start();
    else this.#settle(outcome);
  }

  failed(error: unknown): void {
    this.#client.limits.leave();
    this.#reject(error);
  }

  #startIn(session: ClientSession): void {
    this.#session = session;
    this.#task = new WriteTask(this.#command, session, this.#traceHeaders);
    this.#client.attempts.start(this.#task, this.#deadline, this);
  }

  #settle(outcome: WriteOutcome<ResultOf<K>>): void {
    const { limits } = this.#client;
    limits.counters.write.record(limits.elapsedMs(this.#deadline));
    if (outcome.kind === "rejected") limits.counters.rejectedWrites++;
    if (outcome.kind === "unknown") limits.counters.unknownWrites++;
    limits.leave();
    this.#resolve(outcome);
  }
}
