import type { Clock } from "@quorate/runtime";
import { StreamError } from "../../../base/stream-error.ts";
import type { ChangeLog, ChangesBatch } from "./change-log.ts";
import { type Message, parseMessage, statusMessage } from "./pgoutput.ts";
import { type ChangesPosition, parseLsn } from "./position.ts";
import { quoteName, type Session } from "./session.ts";

/**
 * Without changes, the position advances only after this much WAL or this many polls. Storing it
 * can itself write WAL, so every checkpoint would otherwise cause another.
 */
const MAX_UNREPORTED_BYTES = 2n ** 20n;
const MAX_UNREPORTED_POLLS = 60;

/** The end of the server's WAL, and the wall time just before it was queried. */
interface WalEnd {
  readonly lsn: bigint;
  readonly atMs: number;
}

interface StreamBatch extends ChangesBatch {
  /** The message that follows the batch, if it is held back. */
  readonly held: Message | undefined;
}

/** The streaming phase of a replication connection. */
export class SlotStream {
  /** The number of heartbeats since the server last sent anything, except under backpressure. */
  missedHeartbeats = 0;
  /** The first message that matches is held back with all later ones, until `release`. */
  holdsAt: (message: Message) => boolean = () => false;
  readonly #held: Message[] = [];
  readonly #session: Session;
  readonly #log: ChangeLog;
  readonly #clock: Clock;
  /** The newest known end of the WAL, until it has been delivered. */
  #end: WalEnd | undefined;
  /**
   * Set at the start and when `expect` finds the previous end unreached, until `#end` is reached.
   */
  #isBehind = true;
  /** The position that batches carry. Without changes, it lags; see `MAX_UNREPORTED_BYTES`. */
  #reported: ChangesPosition | undefined;
  #unreportedPolls = 0;

  constructor(session: Session, log: ChangeLog, clock: Clock) {
    this.#session = session;
    this.#log = log;
    this.#clock = clock;
  }

  async *batches(
    { slot, isTemporary }: ChangesPosition,
    publication: string,
  ): AsyncGenerator<StreamBatch> {
    const log = this.#log;
    const options = `proto_version '1', publication_names '${quoteName(publication)}'`;
    const start = `START_REPLICATION SLOT ${quoteName(slot)} LOGICAL 0/0 (${options})`;
    const arrivals = this.#session.stream(start, { onCopyData: (bytes) => this.#receive(bytes) });
    for await (const _ of arrivals) {
      const end = this.#end;
      const isCaughtUp = end && log.lsn >= end.lsn && !log.isInTransaction && !log.isReplaying;
      if (isCaughtUp) {
        this.#end = undefined;
        this.#isBehind = false;
      }
      // A temporary slot cannot be resumed, so it need not wait for checkpoints.
      if (isTemporary) this.acknowledge(log.lsn);
      const hasMore = this.#isBehind || log.isInTransaction;
      const [held] = this.#held;
      yield { ...this.#take(), hasMore, held, ...(isCaughtUp && { caughtUpAtMs: end.atMs }) };
    }
    throw new StreamError("unavailable", "PostgreSQL ended the replication stream");
  }

  /**
   * Called at each poll with the current end of the WAL. The stream is caught up if it reaches
   * `end` before the next call, and otherwise behind.
   */
  expect(end: WalEnd): void {
    if (this.#end) this.#isBehind = true;
    this.#end = end;
    this.#unreportedPolls++;
    this.#session.wake();
  }

  /** Passes on the held messages up to the next that matches `holdsAt`. */
  release(): void {
    for (const message of this.#held.splice(0)) this.#pass(message);
    this.#reported = undefined;
    this.#session.wake();
  }

  /** Keeps the connection open under backpressure, and otherwise requests the server's position. */
  heartbeat(): void {
    const { isPaused } = this.#session;
    if (!isPaused) this.missedHeartbeats++;
    this.#sendStatus(0n, !isPaused);
  }

  /** Lets the server discard the transactions before `lsn`. */
  acknowledge(lsn: bigint): void {
    // The log detects a restore by receiving its last transaction again, so the slot must not
    // advance past that yet.
    if (this.#log.isReplaying) return;
    this.#sendStatus(lsn, false);
    // A reader with a flush position can be chosen as a synchronous standby, and delay commits.
    this.#sendStatus(0n, false);
  }

  #take(): ReturnType<ChangeLog["take"]> {
    const { records, position, committed } = this.#log.take();
    if (
      !this.#reported ||
      records.length > 0 ||
      this.#unreportedPolls >= MAX_UNREPORTED_POLLS ||
      this.#log.lsn - parseLsn(this.#reported.lsn) >= MAX_UNREPORTED_BYTES
    ) {
      this.#reported = position;
      this.#unreportedPolls = 0;
    }
    return { records, position: this.#reported, committed };
  }

  #receive(bytes: Buffer): void {
    this.missedHeartbeats = 0;
    const message = parseMessage(bytes);
    this.#pass(message);
    if (message.kind === "keepalive" && message.needsReply) this.#sendStatus(0n, false);
  }

  #pass(message: Message): void {
    if (this.#held.length > 0 || this.holdsAt(message)) this.#held.push(message);
    else this.#log.add(message);
  }

  /** A server that shuts down waits until `flushed` is current, unless it is zero. */
  #sendStatus(flushed: bigint, needsReply: boolean): void {
    const status = statusMessage(this.#log.lsn, flushed, this.#clock.wallTime(), needsReply);
    this.#session.sendCopyData(status);
  }
}
