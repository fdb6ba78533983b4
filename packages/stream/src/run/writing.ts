import { messageOf } from "@quorate/runtime/options/internal";
import type { SinkWriter } from "../graph/connector.ts";
import type { SinkBuffer } from "../core/channels/sink-buffer.ts";
import { StreamError, type StreamErrorCode } from "../base/stream-error.ts";

/** An open sink of a subtask, and the transactions that it has prepared. */
export class Writing {
  readonly id: string;
  readonly #buffer: SinkBuffer<unknown>;
  readonly #writer: SinkWriter<unknown>;
  /** Transactions that are prepared but not committed, by checkpoint ID. */
  readonly #prepared = new Map<number, unknown>();
  #isClosed = false;

  constructor(id: string, buffer: SinkBuffer<unknown>, writer: SinkWriter<unknown>) {
    this.id = id;
    this.#buffer = buffer;
    this.#writer = writer;
  }

  /** Whether there is anything to write or to prepare. */
  get isDue(): boolean {
    return !this.#buffer.isEmpty || this.isPreparing;
  }

  /** Whether a barrier has arrived whose transaction is not prepared yet. */
  get isPreparing(): boolean {
    return this.#buffer.barrierId !== undefined;
  }

  /**
   * Writes the buffered records, and prepares the transaction if a barrier follows them.
   *
   * @throws {StreamError} `sink-failed`
   */
  async drain(): Promise<void> {
    const records = this.#buffer.drain();
    const { barrierId } = this.#buffer;
    try {
      if (records.length > 0) await this.#writer.write(records);
      if (barrierId === undefined) return;
      const transaction = await this.#writer.prepare(barrierId);
      if (transaction !== undefined) this.#prepared.set(barrierId, transaction);
    } catch (error) {
      throw this.#failed("sink-failed", "", error);
    }
    this.#buffer.prepared();
  }

  /** Returns the transaction that was prepared for a checkpoint, if any. */
  prepared(checkpointId: number): unknown {
    return this.#prepared.get(checkpointId);
  }

  /**
   * Commits all transactions up to and including that checkpoint, in order.
   *
   * @throws {StreamError} `commit-failed`
   */
  async commit(checkpointId: number): Promise<void> {
    for (const [id, transaction] of this.#prepared) {
      if (id > checkpointId) return;
      try {
        await this.#writer.commit(transaction);
      } catch (error) {
        const which = `, at the commit of transaction ${describeTransaction(transaction)}`;
        throw this.#failed("commit-failed", which, error);
      }
      this.#prepared.delete(id);
    }
  }

  /** Closes the writer once. Errors are ignored, because the next recovery cleans up. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    try {
      await this.#writer.close?.();
    } catch {}
  }

  #failed(code: StreamErrorCode, when: string, cause: unknown): StreamError {
    const message = `sink ${this.id} failed${when}: ${messageOf(cause)}`;
    return new StreamError(code, message, { cause });
  }
}

/** Formats a transaction for a message. It is truncated, because it may contain many records. */
export function describeTransaction(transaction: unknown): string {
  const text = JSON.stringify(transaction, bigintsAsStrings) ?? String(transaction);
  return text.length > MAX_CHARACTERS ? `${text.slice(0, MAX_CHARACTERS)}\u2026` : text;
}

const MAX_CHARACTERS = 200;

function bigintsAsStrings(_key: string, value: unknown): unknown {
  return typeof value === "bigint" ? String(value) : value;
}
