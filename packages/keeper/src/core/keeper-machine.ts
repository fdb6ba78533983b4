import type { Committed, StateMachine } from "@quorate/replication";
import { OPCODE, STATUS } from "../protocol/codes.ts";
import { Reader } from "../protocol/jute.ts";
import { parseWrite } from "../protocol/requests.ts";
import { type Batch, decodeEntry, type Operation, type RestoreStep } from "./entries.ts";
import { readSnapshot, writeSnapshot } from "./snapshot.ts";
import { emptyState, type KeeperState, type Session } from "./state.ts";
import { BUILT_IN, Tree } from "./tree.ts";
import { isEmptyContainer, Transaction, type TreeEvent, type WriteResult } from "./writes.ts";

/**
 * Follows the state, operation by operation. The server responds from these calls and not from the
 * outcomes of its proposals, so that events, results and reads reach a client in the log's order.
 */
export interface Observer {
  onEvents(events: readonly TreeEvent[], zxid: number): void;
  /** Follows the operation's events. A rejected `open` has the status `quotaExceeded`. */
  onResult(connection: number, result: WriteResult): void;
  /** The connection's session has ended, or has moved to another connection. */
  onDetach(connection: number): void;
  /** A session was closed or has expired, and these ephemeral znodes were deleted. */
  onEnd(id: number, session: Session, ephemerals: readonly string[], isExpired: boolean): void;
  onBatch(origin: string): void;
  /** Before and after the state is replaced, which skips events and results. */
  onReplace(): void;
}

const MAX_SESSIONS = 100_000;
const NO_RESULT = new Uint8Array();

/** The tree and the sessions. Times, IDs and passwords come from the entries. */
export class KeeperMachine implements StateMachine {
  readonly concurrentSnapshots: boolean = true;
  /** @internal */
  readonly borrowsCommands?: boolean = true;
  state: KeeperState = emptyState();
  observer: Observer | undefined;

  apply(committed: readonly Committed[]): Uint8Array[] {
    return committed.map(({ command }) => {
      const entry = decodeEntry(command);
      if (entry.kind === "restore") return Uint8Array.of(Number(this.#applyRestore(entry)));
      if (entry.kind === "batch") this.#applyBatch(entry);
      else {
        for (const session of entry.sessions) this.#endSession(session);
        for (const path of entry.containers)
          if (isEmptyContainer(this.state.tree, path))
            this.#transact(0, (each) => each.remove(path));
      }
      return NO_RESULT;
    });
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return writeSnapshot(this.state);
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    // The heap may not hold two trees. Nothing needs the old one: a failure stops the node, no client
    // attaches until the next entry is applied, and a backup rejects an unfinished restore.
    this.observer?.onReplace();
    const { zxid, origins, restore } = this.state;
    this.state = { ...emptyState(), zxid, origins, restore: { ...restore, isFinished: false } };
    this.state = await readSnapshot(chunks);
    this.observer?.onReplace();
  }

  #applyBatch({ origin, number, id, timeMs, operations }: Batch): void {
    const { origins } = this.state;
    // A duplicate, or a batch that a later one has replaced.
    if (number !== (origins.get(origin)?.batches ?? 0)) return;
    origins.set(origin, { batches: number + 1, lastId: id });
    for (const operation of operations) {
      if (operation.kind === "write") this.#write(operation, timeMs);
      else this.#attach(operation);
    }
    this.observer?.onBatch(origin);
  }

  #attach(operation: Operation & { kind: "open" | "resume" }): void {
    const { sessions, restore } = this.state;
    const { kind, session, connection, timeoutMs, password } = operation;
    const previous = sessions.get(session);
    if (kind === "resume" && previous?.password !== password)
      return this.observer?.onResult(connection, STATUS.sessionExpired);
    if (kind === "open" && (previous || sessions.size >= MAX_SESSIONS || !restore.isFinished))
      return this.observer?.onResult(connection, STATUS.quotaExceeded);
    sessions.set(session, { timeoutMs, password, connection });
    if (previous) this.observer?.onDetach(previous.connection);
    this.observer?.onResult(connection, STATUS.ok);
  }

  #write(operation: Operation & { kind: "write" }, timeMs: number): void {
    const { session, connection } = operation;
    const respond = (result: WriteResult): void => this.observer?.onResult(connection, result);
    const current = this.state.sessions.get(session);
    if (!current) return respond(STATUS.sessionExpired);
    if (current.connection !== connection) return respond(STATUS.sessionMoved);
    const input = new Reader(operation.request);
    const write = parseWrite(input.int(), input)!;
    if (write.kind === "sync") return respond({ type: OPCODE.sync, path: write.path });
    if (write.kind === "closeSession") return this.#endSession(session, () => respond(STATUS.ok));
    respond(
      this.#transact(timeMs, (transaction) =>
        write.kind === "multi"
          ? transaction.multi(write.changes, operation)
          : transaction.change(write, operation),
      ),
    );
  }

  /**
   * Deletes the session and all its ephemeral znodes in one transaction. `respond` is passed if the
   * client closed the session, and omitted if it expired.
   */
  #endSession(id: number, respond?: () => void): void {
    const { sessions, tree } = this.state;
    const session = sessions.get(id);
    if (!session) return;
    sessions.delete(id);
    // Disconnect first, or the client would see its znodes deleted while its session seems alive.
    if (!respond) this.observer?.onDetach(session.connection);
    const ephemerals = [...tree.ownedBy(id)];
    this.#transact(0, (transaction) => {
      for (const path of ephemerals) transaction.remove(path);
    });
    this.observer?.onEnd(id, session, ephemerals, !respond);
    respond?.();
  }

  #transact<Result>(timeMs: number, run: (transaction: Transaction) => Result): Result {
    const transaction = new Transaction(this.state.tree, ++this.state.zxid, timeMs);
    const result = run(transaction);
    this.observer?.onEvents(transaction.events, this.state.zxid);
    return result;
  }

  /** Returns whether this step has been applied, now or before. */
  #applyRestore({ id, step, nodes, zxid }: RestoreStep): boolean {
    const { state } = this;
    if (state.restore.id !== id) {
      // The remains of an interrupted restore may be replaced.
      const isUsed = state.restore.isFinished && state.tree.nodes.size > BUILT_IN.length;
      if (step > 0 || isUsed) return false;
      state.tree = new Tree();
      for (const { connection } of state.sessions.values()) this.observer?.onDetach(connection);
      state.sessions.clear();
    } else if (step !== state.restore.step) return step < state.restore.step;
    for (const [path, node] of nodes) state.tree.put(path, node);
    state.zxid = Math.max(state.zxid, zxid);
    // Only the last step has a zxid.
    state.restore = { id, step: step + 1, isFinished: zxid > 0 };
    return true;
  }
}
