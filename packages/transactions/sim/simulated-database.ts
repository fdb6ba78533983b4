import type { Clock } from "@quorate/runtime";
import type { Verdict } from "../src/core/coordinator.ts";
import type { DecisionAge } from "../src/decisions.ts";
import type { PreparedBranch } from "../src/participant.ts";
import type { CommitSpec } from "./commit-spec.ts";
import { RowLocks } from "./row-locks.ts";

/** The server's side of a connection. */
export interface Session {
  /** The process incarnation that opened it. */
  readonly client: object;
  transaction?: LocalTransaction | undefined;
}

/** A transaction adds an entry to the database's table, and locks rows. */
export interface Write {
  readonly entry: string;
  readonly rows: readonly string[];
}

interface LocalTransaction {
  /** Absent for a plain query or the completion of an action. */
  readonly branch?: string | undefined;
  write?: Write;
}

interface Prepared {
  readonly transaction: LocalTransaction;
  readonly sinceMs: number;
  readonly client: object;
}

/** A period in which the server does not respond, and does not close connections. */
export interface Silence {
  /** Whether calls are lost, as behind a firewall, or only delayed, as by a suspended server. */
  readonly dropsCalls: boolean;
  readonly ended: Promise<void>;
}

/** Events that the run counts or checks. */
export interface DatabaseObserver {
  /** A branch has been prepared or committed. */
  stepped(): void;
  /** A process has finished a branch that another incarnation had prepared. */
  recovered(): void;
  pruned(key: string, decision: string): void;
}

/**
 * A database server with a table of entries, a table of decisions, row locks and prepared
 * transactions. A crash rolls back open transactions. Prepared ones survive with their locks.
 */
export class SimulatedDatabase {
  readonly name: string;
  /** The number of times that each entry was committed. */
  readonly entries: Map<string, number> = new Map();
  readonly prepared: Map<string, Prepared> = new Map();
  readonly locks: RowLocks<LocalTransaction> = new RowLocks();
  /** Branches that cannot be finished, like an action whose confirm keeps failing. */
  readonly stuck: Set<string> = new Set();
  sticksNextBranch = false;
  isDown = false;
  /** The pools have used up the server's connections, so it rejects any outside them. */
  isFull = false;
  silence: Silence | undefined;
  /** The number of calls of `prune`, each of which reads all decisions. */
  fullScans = 0;
  /** Cancelled actions. A `try` that arrives after its cancel is rejected. */
  readonly #cancelled = new Set<string>();
  readonly #sessions = new Set<Session>();
  readonly #decisions = new Map<string, { readonly decision: string; readonly atMs: number }>();
  readonly #spec: CommitSpec;
  readonly #clock: Clock;
  readonly #observer: DatabaseObserver;

  constructor(name: string, spec: CommitSpec, clock: Clock, observer: DatabaseObserver) {
    this.name = name;
    this.#spec = spec;
    this.#clock = clock;
    this.#observer = observer;
  }

  connect(client: object): Session {
    if (this.isDown) throw new Error("connection refused");
    const session = { client };
    this.#sessions.add(session);
    return session;
  }

  isConnected(session: Session): boolean {
    return this.#sessions.has(session);
  }

  disconnect(session: Session): void {
    this.#sessions.delete(session);
    this.rollback(session);
  }

  crash(): void {
    this.isDown = true;
    for (const session of this.#sessions) this.disconnect(session);
  }

  begin(session: Session, branch?: string): void {
    if (session.transaction) {
      this.#spec.fail(`a connection to ${this.name} was reused with an open transaction`);
    }
    session.transaction = { branch };
    if (branch !== undefined) this.#spec.working(branch);
  }

  /** Waits for the row locks. A deadlock rolls the transaction back. */
  async write(session: Session, write: Write): Promise<void> {
    const transaction = this.#openTransaction(session);
    try {
      for (const row of write.rows) {
        await this.locks.lock(transaction, row);
        this.#openTransaction(session);
      }
    } catch (error) {
      this.rollback(session);
      throw error;
    }
    transaction.write = write;
  }

  /** Locks rows in a transaction of its own, like a query in autocommit mode. */
  async update(session: Session, rows: readonly string[]): Promise<void> {
    this.begin(session);
    await this.write(session, { entry: "", rows });
    this.rollback(session);
  }

  rollback(session: Session): void {
    const { transaction } = session;
    session.transaction = undefined;
    if (transaction) this.#end(transaction, "abort");
  }

  /** @param holdsLocks False for an action, whose `try` commits locally. */
  prepare(session: Session, holdsLocks: boolean): void {
    const transaction = this.#openTransaction(session);
    if (this.#cancelled.has(transaction.branch!)) throw new Error("the action was cancelled");
    session.transaction = undefined;
    const { client } = session;
    this.prepared.set(transaction.branch!, { transaction, sinceMs: this.#clock.now(), client });
    // A stuck branch releases its locks, so that the run can expect progress from all others.
    if (!holdsLocks || this.sticksNextBranch) this.locks.release(transaction);
    if (this.sticksNextBranch) this.stuck.add(transaction.branch!);
    this.sticksNextBranch = false;
    this.#spec.prepared(transaction.branch!);
    this.#observer.stepped();
  }

  finish(session: Session, branch: string, verdict: Verdict): void {
    const prepared = this.prepared.get(branch);
    if (!prepared) return;
    if (this.stuck.has(branch)) throw new Error(`${branch} cannot be finished`);
    if (prepared.client !== session.client) this.#observer.recovered();
    this.prepared.delete(branch);
    this.#end(prepared.transaction, verdict);
  }

  /** Confirms or cancels an action, which needs the action's rows again. */
  async complete(session: Session, branch: string, verdict: Verdict): Promise<void> {
    if (verdict === "abort") this.#cancelled.add(branch);
    await this.update(session, this.prepared.get(branch)?.transaction.write?.rows ?? []);
    this.finish(session, branch, verdict);
  }

  inDoubt(prefix: string): readonly PreparedBranch[] {
    return [...this.prepared]
      .filter(([name]) => name.startsWith(prefix))
      .map(([name, { sinceMs }]) => ({ name, ageMs: this.#clock.now() - sinceMs }));
  }

  find(keys: readonly string[]): string | undefined {
    return keys.map((key) => this.#decisions.get(key)).find(Boolean)?.decision;
  }

  list(prefix: string): readonly DecisionAge[] {
    return [...this.#decisions]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, { atMs }]) => ({ key, ageMs: this.#clock.now() - atMs }));
  }

  remove(key: string): void {
    this.#decisions.delete(key);
  }

  prune(prefix: string, olderThanMs: number, except: readonly string[]): void {
    this.fullScans++;
    for (const { key, ageMs } of this.list(prefix)) {
      if (ageMs <= olderThanMs || except.some((retained) => key.startsWith(retained))) continue;
      this.#observer.pruned(key, this.find([key])!);
      this.remove(key);
    }
  }

  /**
   * @param session Its transaction commits with the decision, or is rolled back if there is an
   * earlier decision.
   */
  decide(keys: readonly string[], decision: string, session?: Session): string {
    const transaction = session && this.#openTransaction(session);
    const earlier = this.find(keys);
    if (earlier === undefined) {
      for (const key of keys) this.#decisions.set(key, { decision, atMs: this.#clock.now() });
      if (!session)
        this.#spec.decided(`quorate/${keys[0]}`, decision === "abort" ? "abort" : "commit");
    }
    if (session) session.transaction = undefined;
    if (transaction) this.#end(transaction, earlier === undefined ? "commit" : "abort");
    return earlier ?? decision;
  }

  #end(transaction: LocalTransaction, verdict: Verdict): void {
    const { branch, write } = transaction;
    this.locks.release(transaction);
    if (branch === undefined) return;
    if (verdict === "abort") return this.#spec.aborted(branch);
    if (write) this.entries.set(write.entry, (this.entries.get(write.entry) ?? 0) + 1);
    this.#spec.committed(branch);
    this.#observer.stepped();
  }

  #openTransaction(session: Session): LocalTransaction {
    if (!session.transaction) throw new Error(`${this.name} has rolled the transaction back`);
    return session.transaction;
  }
}
