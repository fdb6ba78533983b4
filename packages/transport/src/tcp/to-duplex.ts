import { Duplex, finished } from "node:stream";
import { is, messageOf } from "@quorate/runtime/options/internal";
import { WindowedStream } from "../session/windowed-stream.ts";
import { TransportError } from "../transport-error.ts";
import type { TransportStream } from "../transport-stream.ts";
import { validate } from "../validate.ts";

const TOO_LATE = "the stream has ended; to reply this late, pass allowHalfOpen: true to toDuplex";

/**
 * Wraps a stream of any transport in a Node.js `Duplex`, which takes over reading and writing.
 * Destroying the duplex resets the stream, and a reset destroys the duplex with `stream-reset`. So
 * does a lost connection, but input whose end has arrived can be read first.
 *
 * The output stays open until `end()`, so a reply can follow the end of the input. It ends
 * automatically only if it is unused and the whole input has been read: once the stream's handler
 * finishes, or the peer's handler has finished and left no reader.
 * `allowHalfOpen: true` prevents both. With `false`, a duplex without output ends with its input.
 *
 * @throws {TransportError} `invalid-option`.
 */
export function toDuplex(
  stream: TransportStream,
  options?: { readonly allowHalfOpen?: boolean },
): Duplex {
  const checked = validate.options("toDuplex", options, { allowHalfOpen: is.boolean });
  return new StreamDuplex(stream, checked.allowHalfOpen);
}

type Done = (error?: Error | null) => void;

/**
 * `allowHalfOpen` is also state here: the first write or piped source sets it. While it is false,
 * the duplex has no output of its own, and its writable side ends once the input has.
 *
 * The two directions of a lost connection fail separately. Incomplete input destroys the duplex
 * immediately. Complete input stays readable, and `#failOutput` fails the output afterwards.
 */
class StreamDuplex extends Duplex {
  readonly #stream: TransportStream;
  readonly #chunks: AsyncIterator<Uint8Array>;
  /** The number of streams that are currently piped into this duplex. */
  #pipedSources = 0;
  /** Whether a pipeline may be storing the input. */
  #isInputPiped = false;
  /** Whether the input has an async iterator, from `for await` or from a pipeline's function. */
  #isIterated = false;
  /** The loss of the connection, if the input had arrived completely by then. */
  #lostBy: TransportError | undefined;
  /**
   * Whether the duplex has closed with that error without emitting it. It is emitted once something
   * tries to write.
   */
  #hasDeferredError = false;
  /**
   * Whether `#endUnread` found no reader, so that a later one may have missed `end` and `close`.
   */
  #isUnread = false;
  #hasEmittedClose = false;
  #hasOutput = false;

  constructor(stream: TransportStream, allowHalfOpen: boolean | undefined) {
    // With `autoDestroy`, a completed `for await` loop would destroy the duplex before it can reply.
    super({ allowHalfOpen: allowHalfOpen ?? true, autoDestroy: false });
    this.#stream = stream;
    this.#chunks = stream[Symbol.asyncIterator]();
    this.on("pipe", (source) => {
      this.#pipedSources++;
      this.#hasOutput = true;
      this.allowHalfOpen = true;
      process.nextTick(() => this.#failOutput());
      // `pipeline` would report a write after the end, which does not name the remedy.
      if (this.writableEnded) source.destroy(new TransportError("stream-reset", TOO_LATE));
    });
    this.on("unpipe", () => this.#pipedSources--);
    this.once("finish", () => this.#endUnread());
    this.once("end", () => {
      // A pipeline passes the input to a function by iterating, as a server's `for await` does.
      // They differ in the output: a server that replies attaches its source only after the input's
      // end.
      this.#isInputPiped ||= this.#isIterated && this.#hasSource;
      process.nextTick(() => this.#failOutput());
    });
    this.once("close", () => (this.#hasEmittedClose = true));
    this.on("newListener", (event, listener) => this.#onNewListener(event, listener));
    finished(this, (error) => this.destroy(error ?? undefined));
    if (stream instanceof WindowedStream) {
      stream.onHandled = () => {
        if (allowHalfOpen === undefined) this.#endIfOneWay();
        if (!allowHalfOpen) this.#reportIfUnread(stream);
      };
      if (!allowHalfOpen) {
        // Output that has started is never ended here: a late reader would take it as complete.
        stream.onOutputUnread = () => void (stream.isOutputUnread && this.#endIfOneWay());
        this.once("end", stream.onOutputUnread);
      }
      void stream.closed.then((error) => {
        if (stream.hasLostInput) return void this.destroy(error);
        this.#lostBy = error;
        this.#failOutput();
      });
    }
    // Starts the first read, which finds a failure even if the application never reads.
    this.read(0);
  }

  override write(chunk: unknown, encoding?: unknown, done?: Done): boolean {
    this.#reportIfLate(chunk);
    return super.write(chunk, encoding as BufferEncoding, done);
  }

  override end(chunk?: unknown, encoding?: unknown, done?: () => void): this {
    this.#reportIfLate(chunk);
    return super.end(chunk, encoding as BufferEncoding, done);
  }

  override pipe<T extends NodeJS.WritableStream>(
    destination: T,
    options?: { end?: boolean | undefined },
  ): T {
    this.#isInputPiped = true;
    return super.pipe(destination, options);
  }

  override [Symbol.asyncIterator](): ReturnType<Duplex[typeof Symbol.asyncIterator]> {
    this.#isIterated = true;
    return super[Symbol.asyncIterator]();
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    // A reset would discard the data that the peer has not read yet.
    if (this.writableEnded) this.once("data", () => this.destroy()).resume();
    else this.destroy();
  }

  override _read(): void {
    this.#chunks
      .next()
      .then(({ done, value }) => {
        this.push(done ? null : value);
        if (done) this.#endUnread();
      })
      .catch((error: Error) => this.destroy(error));
  }

  override _write(chunk: Uint8Array, _: string, done: Done): void {
    this.#hasOutput = true;
    this.allowHalfOpen = true;
    this.#stream.write(chunk).then(() => done(), done);
  }

  override _final(done: Done): void {
    // Node.js also calls this for the automatic end of a duplex that only reads. The sender may be
    // gone by then, which must not fail the pipeline that stores its complete data.
    const isAutomatic = this.readableEnded && !this.allowHalfOpen;
    this.#stream.end().then(
      () => done(),
      (error: Error) => done(isAutomatic ? null : error),
    );
  }

  override _destroy(error: Error | null, done: Done): void {
    const isComplete = this.readableEnded && this.writableFinished;
    if (!isComplete) this.#stream.reset(messageOf(error ?? "the stream was destroyed"));
    done(this.#hasDeferredError ? null : error);
  }

  /**
   * Whether a stream or a pipeline feeds the output. A `pipeline` from a generator does not call
   * `pipe`, but listens for `drain`.
   */
  get #hasSource(): boolean {
    return this.#pipedSources + this.listenerCount("drain") > 0;
  }

  /** A handler that has finished before its input leaves the work to callbacks, which may reply. */
  #endIfOneWay(): void {
    const mayWrite = this.#hasOutput || this.#hasSource || this.writableLength > 0;
    if (!this.readableEnded || mayWrite || !this.writable) return;
    this.allowHalfOpen = false;
    this.end();
  }

  /** Reports to the peer that a finished handler has left nothing that reads the input. */
  #reportIfUnread(stream: WindowedStream): void {
    const report = (): void => {
      const readers = this.listenerCount("data") + this.listenerCount("readable");
      if (readers === 0 && !this.isPaused()) stream.sendNoReader();
    };
    if (this.writableFinished) report();
    // Work that the handler has left behind may start to read once its output is complete.
    else this.once("finish", () => this.readableEnded || setImmediate(report));
  }

  /**
   * Once the output is complete or cut short, lets an empty input end even if nothing reads it.
   * Node.js emits `end` only after a read, and without `end` the duplex would never close.
   */
  #endUnread(): void {
    if (this.readableEnded || !(this.writableFinished || (this.#lostBy && this.#hasSource))) return;
    this.#isUnread = this.readableFlowing === null;
    this.read(0);
  }

  /**
   * After a lost connection, destroys a duplex that may still write, but only once its complete
   * input has been read.
   */
  #failOutput(): void {
    if (!this.#lostBy || !this.readableEnded) return this.#endUnread();
    if (this.destroyed || !this.allowHalfOpen) return;
    // An `error` event would also fail a pipeline that is still storing the complete input.
    this.#hasDeferredError = (this.#isInputPiped || !this.#hasSource) && this.writableLength === 0;
    this.destroy(this.#lostBy);
  }

  #emitDeferredError(): void {
    if (this.#hasDeferredError) process.nextTick(() => this.emit("error", this.#lostBy));
    this.#hasDeferredError = false;
  }

  #onNewListener(event: string | symbol, listener: () => void): void {
    if (event === "drain") process.nextTick(() => (this.#failOutput(), this.#emitDeferredError()));
    // A reader that starts late still learns of an end that was emitted without it.
    const isMissed =
      event === "end" ? this.readableEnded : event === "close" && this.#hasEmittedClose;
    if (isMissed && this.#isUnread) process.nextTick(() => listener.call(this));
  }

  /**
   * Reports a write after the duplex has ended or failed. Node.js emits no error for a write to a
   * stream that has already closed.
   */
  #reportIfLate(chunk: unknown): void {
    if (!chunk || typeof chunk === "function" || !this.readableEnded) return;
    if (this.writableEnded && !this.allowHalfOpen)
      throw new TransportError("stream-reset", TOO_LATE);
    this.#emitDeferredError();
  }
}
