import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { checkOpenSession, checkPropose, checkRead } from "./call-arguments.ts";
import { resultOf, sessionOf } from "./caller-outcome.ts";
import { formatClusterId, randomId } from "./core/random-id.ts";
import { LogClock } from "./log-clock.ts";
import { encodeLogCommand, type LogCommand } from "./log-command.ts";
import type { Outcome } from "./outcome.ts";
import type {
  OpenSessionOptions,
  ProposeOptions,
  ReadOptions,
  ReadResult,
  ReplicatedLog,
  ReplicationStatus,
  WaitOptions,
} from "./replicated-log.ts";
import { ReplicationError, validate } from "./replication-error.ts";
import { SESSION_OPTION_RULES, type SessionOptions } from "./session-options.ts";
import { type Applied, SessionedStateMachine } from "./sessioned-state-machine.ts";
import { STATE_MACHINE_RULE, type StateMachine } from "./state-machine.ts";

/** Options for `LocalLog`. */
export interface LocalLogOptions {
  /** The name that `status` reports. @default "local" */
  readonly nodeId?: string;
  /** Limits on the sessions and results that are retained to deduplicate retries. */
  readonly sessions?: SessionOptions;
}

/** Dependencies of `LocalLog`. */
export interface LocalLogDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** Generates the cluster ID and session IDs. @default systemRandom */
  readonly random?: Random;
}

const OPTION_RULES: OptionRules<LocalLogOptions> = {
  nodeId: is.nonEmptyString,
  sessions: is.options<SessionOptions>(SESSION_OPTION_RULES),
};
const DEPENDENCY_RULES: OptionRules<LocalLogDependencies> = {
  clock: is.clock("now"),
  random: is.random(),
};

/**
 * A single-node log that stores nothing. It applies commands immediately, in call order. Use it to
 * test state machines and the code built on them, or to experiment in one process. If `apply`
 * throws, the proposal rejects and the log stops.
 */
export class LocalLog<S extends StateMachine> implements ReplicatedLog<S>, AsyncDisposable {
  readonly machine: S;
  readonly #nodeId: string;
  readonly #clusterId: string;
  readonly #sessioned: SessionedStateMachine<S>;
  readonly #clock: LogClock;
  readonly #random: Random;
  #index = 0;
  #isStopped = false;

  /** @throws {ReplicationError} `invalid-option`. */
  constructor(machine: S, options?: LocalLogOptions, dependencies?: LocalLogDependencies) {
    validate.argument("machine", machine, STATE_MACHINE_RULE);
    const [{ nodeId = "local", sessions }, given] = validate.withDependencies(
      "LocalLog",
      options,
      OPTION_RULES,
      dependencies,
      DEPENDENCY_RULES,
    );
    this.machine = machine;
    this.#nodeId = nodeId;
    this.#sessioned = new SessionedStateMachine(machine, sessions);
    this.#clock = new LogClock(given.clock ?? systemClock);
    this.#random = given.random ?? systemRandom;
    this.#clusterId = formatClusterId(randomId(this.#random));
  }

  async propose(command: Uint8Array, options: ProposeOptions = {}): Promise<Outcome> {
    checkPropose(command, options);
    const { session } = options;
    const entry: LogCommand = session
      ? { kind: "session", timeMs: this.#clock.now(), session, command }
      : { kind: "plain", command };
    return resultOf(this.#apply(entry, options));
  }

  async openSession(options: OpenSessionOptions = {}): Promise<Outcome<number>> {
    checkOpenSession(options);
    const entry: LogCommand = {
      kind: "open-session",
      timeMs: this.#clock.now(),
      seed: randomId(this.#random),
      nonce: options.nonce,
    };
    return sessionOf(this.#apply(entry, options));
  }

  async read<A>(query: (state: S) => A, options: ReadOptions = {}): Promise<ReadResult<A>> {
    checkRead(query, options);
    options.signal?.throwIfAborted();
    if (this.#isStopped) throw new ReplicationError("stopped", "the log was stopped");
    return { index: this.#index, value: query(this.machine) };
  }

  status(): ReplicationStatus {
    const index = this.#index;
    return {
      nodeId: this.#nodeId,
      clusterId: this.#isStopped ? undefined : this.#clusterId,
      role: this.#isStopped ? "stopped" : "leader",
      leader: this.#isStopped ? undefined : this.#nodeId,
      term: 1,
      commitIndex: index,
      appliedIndex: index,
      lastIndex: index,
      firstIndex: index + 1,
      voters: [this.#nodeId],
    };
  }

  explain(): string[] {
    return this.#isStopped ? ["the log was stopped"] : [];
  }

  /** A local log is always the leader, so the listener is never called. */
  onLeader(_listener: (leader: string | undefined, term: number) => void): () => void {
    return () => {};
  }

  /** Makes later proposals and reads fail as `stopped`. */
  stop(): void {
    this.#isStopped = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.stop();
  }

  #apply(entry: LogCommand, { signal }: WaitOptions): Outcome<Applied> {
    signal?.throwIfAborted();
    if (this.#isStopped) return { kind: "rejected", reason: "stopped" };
    const index = ++this.#index;
    try {
      const [result] = this.#sessioned.apply([{ index, command: encodeLogCommand(entry) }]);
      return { kind: "committed", index, result: result! };
    } catch (error) {
      // The state may be partly changed.
      this.stop();
      throw error;
    }
  }
}
