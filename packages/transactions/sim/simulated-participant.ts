import { CallBranch } from "../src/calls.ts";
import type { Verdict } from "../src/core/coordinator.ts";
import type { Decisions } from "../src/decisions.ts";
import { type Branch, isCall, type Participant } from "../src/participant.ts";
import type { Lease } from "../src/sql/connection-source.ts";
import type { CheckedSource } from "./checked-source.ts";
import { ConflictError } from "./row-locks.ts";
import { ConnectionError, type SimulatedConnection } from "./simulated-connection.ts";
import type { Session, Write } from "./simulated-database.ts";

export interface SimulatedHandle {
  /** Writes in the participant's branch, which holds the locks until it is finished. */
  write(write: Write): Promise<void>;
  /** Writes in an action, which releases the locks and needs them again to confirm or cancel. */
  try(write: Write): Promise<void>;
}

/** A transaction that holds a connection until it is prepared or rolled back. */
class SimulatedBranch implements Branch {
  readonly source: CheckedSource;
  #lease: Lease<SimulatedConnection> | undefined;

  private constructor(source: CheckedSource, lease: Lease<SimulatedConnection>) {
    this.source = source;
    this.#lease = lease;
  }

  static async begin(
    source: CheckedSource,
    name: string,
    signal: AbortSignal | undefined,
  ): Promise<SimulatedBranch> {
    const branch = new SimulatedBranch(source, await source.acquire("work", signal));
    try {
      signal?.throwIfAborted();
      signal?.addEventListener("abort", () => branch.#release(true));
      await branch.#call((session) => source.pool.database.begin(session, name));
      return branch;
    } catch (error) {
      branch.#release(true);
      throw error;
    }
  }

  write(write: Write): Promise<void> {
    return this.#call((session) => this.source.pool.database.write(session, write));
  }

  prepare(holdsLocks = true): Promise<void> {
    return this.end((session) => this.source.pool.database.prepare(session, holdsLocks));
  }

  async rollback(isBusy = false): Promise<void> {
    if (isBusy) this.#release(true);
    else await this.end((session) => this.source.pool.database.rollback(session)).catch(() => {});
  }

  /** Runs the statement that ends the transaction, and releases the connection. */
  async end<T>(statement: (session: Session) => T): Promise<T> {
    try {
      return await this.#call(statement);
    } catch (error) {
      this.#release(true);
      throw error;
    } finally {
      this.#release(false);
    }
  }

  async #call<T>(statement: (session: Session) => T | Promise<T>): Promise<T> {
    if (!this.#lease) throw new Error("the branch has released its connection");
    return this.#lease.connection.call(statement);
  }

  #release(isBroken: boolean): void {
    this.#lease?.release(isBroken);
    this.#lease = undefined;
  }
}

/** Returns a participant that takes its connections in the same way as the SQL participants. */
export function simulatedParticipant(source: CheckedSource): Participant<SimulatedHandle> {
  const { database } = source.pool;
  const finish = (name: string, verdict: Verdict): Promise<void> =>
    isCall(name)
      ? call(source, (session) => database.complete(session, name, verdict), "completion")
      : call(source, (session) => database.finish(session, name, verdict));
  const tryAction = async (name: string, write: Write, signal?: AbortSignal): Promise<void> => {
    const local = await SimulatedBranch.begin(source, name, signal);
    try {
      await local.write(write);
      await local.prepare(false);
    } finally {
      await local.rollback();
    }
  };
  return {
    check: async () => {},
    begin: async (name, _isLast, signal) => {
      if (!isCall(name)) return SimulatedBranch.begin(source, name, signal);
      return new CallBranch(
        (_action, write) => tryAction(name, write as Write, signal),
        () => finish(name, "abort"),
      );
    },
    handle: (use) => ({
      write: (write) => use((branch) => (branch as SimulatedBranch).write(write)),
      try: async (write) =>
        void (await use((branch) => (branch as CallBranch).try("", write), true)),
    }),
    finish,
    inDoubt: (prefix) => call(source, () => database.inDoubt(prefix)),
    isConflict: (error) => error instanceof ConflictError,
  };
}

/** Returns the decision store in the source's database. */
export function simulatedDecisions(source: CheckedSource): Decisions {
  const { database } = source.pool;
  const prune = (prefix: string, olderThanMs: number, except: readonly string[]): Promise<void> =>
    call(source, () => database.prune(prefix, olderThanMs, except));
  return {
    start: async () => {},
    decide: (keys, decision) => call(source, () => database.decide(keys, decision)),
    find: (keys) => call(source, () => database.find(keys)),
    commitWith: (branch) => {
      if (!(branch instanceof SimulatedBranch) || branch.source !== source) return undefined;
      return (keys, decision) => branch.end((session) => database.decide(keys, decision, session));
    },
    list: (prefix) => call(source, () => database.list(prefix)),
    remove: (key) => call(source, () => database.remove(key)),
    forget: (prefix, olderThanMs) => prune(prefix, olderThanMs, []),
    prune,
  };
}

function call<T>(
  source: CheckedSource,
  statement: (session: Session) => T | Promise<T>,
  purpose: "control" | "completion" = "control",
): Promise<T> {
  const isHarmless = (error: unknown): boolean => !(error instanceof ConnectionError);
  return source.use(purpose, (connection) => connection.call(statement), isHarmless);
}
