import type { Transport, TransportStream, Unsubscribe } from "@quorate/transport";
import { ChunkSource } from "../../chunk-source.ts";
import { ByteReader } from "../../core/byte-reader.ts";
import { ByteWriter } from "../../core/byte-writer.ts";
import type { LogPosition } from "../../core/entry.ts";
import { ReplicationError } from "../../replication-error.ts";
import { NO_BYTES, type SnapshotFile, type SnapshotSummary, verified } from "./snapshot-file.ts";
import type { OpenSnapshot, SnapshotRest, SnapshotStore } from "./snapshot-store.ts";
import type { Throttle } from "./throttle.ts";

/** An offer from the leader of `term` to send its snapshot at position `last`. */
export interface SnapshotOffer {
  readonly term: number;
  readonly last: LogPosition;
  /** The encoded membership at the snapshot's position, or undefined for the initial membership. */
  readonly members: Uint8Array | undefined;
}

/** Decides which snapshots to accept, and is notified when one has arrived. */
export interface SnapshotTaker {
  wants(from: string, offer: SnapshotOffer): boolean;
  /** Called once the snapshot is on disk. */
  take(from: string, offer: SnapshotOffer): void;
}

interface TransferParts {
  readonly transport: Transport;
  readonly protocol: string;
  readonly store: SnapshotStore;
  readonly throttle: Throttle;
  readonly taker: SnapshotTaker;
}

interface Receiving {
  readonly from: string;
  readonly term: number;
  readonly stream: TransportStream;
  /** Settles when the snapshot has been stored, or the attempt has failed. */
  readonly kept: Promise<void>;
}

const VERSION = 1;
/** In this version, the head is followed by the length-prefixed membership. */
const VERSION_WITH_MEMBERS = 2;
/** A version byte, then five numbers: term, last index, last term, body length and checksum. */
const HEAD_BYTES = 1 + 5 * 8;
/** A prefix is sent as two numbers: length and checksum. */
const PREFIX_BYTES = 2 * 8;

/**
 * Sends and receives snapshots over transport streams.
 *
 * The sender offers a snapshot, the receiver lists the prefixes of it that it already has, and the
 * sender resumes after the longest that matches.
 */
export class SnapshotTransfer {
  readonly #parts: TransferParts;
  readonly #protocol: string;
  readonly #stopped = new AbortController();
  readonly #unsubscribe: Unsubscribe;
  #receiving: Receiving | undefined;

  constructor(parts: TransferParts) {
    const { transport, protocol } = parts;
    this.#parts = parts;
    this.#protocol = `${protocol}/resumable`;
    this.#unsubscribe = transport.onStream(this.#protocol, (from, stream) =>
      this.#receive(from, stream),
    );
  }

  /**
   * Resolves once the receiver has the snapshot on disk. The result is the number of bytes that it
   * already had from an earlier transfer.
   */
  async send(to: string, term: number, { position, file }: OpenSnapshot): Promise<number> {
    const { signal } = this.#stopped;
    const stream = await this.#parts.transport.openStream(to, this.#protocol, { signal });
    try {
      await stream.write(head({ term, last: position, members: file.members }, file.summary));
      const after = await choosePrefix(stream, file);
      const chunks = this.#parts.throttle.pass(file.read(after), signal);
      for await (const chunk of chunks) await stream.write(chunk);
      await stream.end();
      // The receiver ends its half of the stream once it has stored the snapshot, and otherwise
      // resets it.
      for await (const _ of stream);
      return after.bodyBytes;
    } catch (error) {
      // Without a reset, the receiver would keep waiting and reject other snapshots.
      stream.reset("the sender failed");
      throw error;
    }
  }

  /** Aborts all transfers. Resolves when nothing more is being written. */
  async stop(): Promise<void> {
    this.#unsubscribe();
    this.#stopped.abort(new ReplicationError("stopped", "the node was stopped"));
    this.#receiving?.stream.reset("the node was stopped");
    await this.#receiving?.kept.catch(() => {});
  }

  /**
   * Receives a snapshot if it is wanted, and notifies the taker once it is on disk. Only one is
   * received at a time. A snapshot from a later leader replaces a transfer that may have stalled.
   */
  async #receive(from: string, stream: TransportStream): Promise<void> {
    const { taker, store } = this.#parts;
    const source = new ChunkSource(stream);
    const { offer, summary } = await readHead(source);
    if (!taker.wants(from, offer)) return stream.reset("this snapshot is not needed");
    const before = this.#receiving;
    if (before && before.from !== from && before.term >= offer.term) {
      return stream.reset("another snapshot is being received");
    }
    before?.stream.reset("another snapshot replaces this one");
    const snapshot = { position: offer.last, summary, members: offer.members };
    const restAfter = (after: SnapshotSummary): SnapshotRest => {
      const body = exactly(summary.bodyBytes - after.bodyBytes, source.rest(), from);
      return { after, chunks: verified(body, summary.checksum, from, after.checksum) };
    };
    const keep = (): Promise<void> =>
      store.receive(snapshot, async (prefixes) =>
        restAfter(await offerPrefixes(prefixes, stream, source)),
      );
    // The previous transfer may still have the same file open.
    const kept = before ? before.kept.then(keep, keep) : keep();
    const receiving = { from, term: offer.term, stream, kept };
    this.#receiving = receiving;
    try {
      await kept;
      taker.take(from, offer);
      await stream.end();
    } finally {
      if (this.#receiving === receiving) this.#receiving = undefined;
    }
  }
}

/** The sender's side of the negotiation. Returns the prefix to resume after. */
async function choosePrefix(stream: TransportStream, file: SnapshotFile): Promise<SnapshotSummary> {
  const source = new ChunkSource(stream);
  const [count] = await source.take(1);
  const reader = new ByteReader(await source.take(count! * PREFIX_BYTES));
  const prefixes: SnapshotSummary[] = [];
  while (!reader.isAtEnd) {
    prefixes.push({ bodyBytes: reader.number(), checksum: reader.number() });
  }
  const shared = await file.longestOf(prefixes);
  await stream.write(new ByteWriter().number(shared.bodyBytes).finish());
  return shared;
}

/** The receiver's side of the negotiation. Returns the prefix that the sender chose. */
async function offerPrefixes(
  prefixes: readonly SnapshotSummary[],
  stream: TransportStream,
  source: ChunkSource,
): Promise<SnapshotSummary> {
  const writer = new ByteWriter().byte(prefixes.length);
  for (const { bodyBytes, checksum } of prefixes) writer.number(bodyBytes).number(checksum);
  await stream.write(writer.finish());
  const bodyBytes = new ByteReader(await source.take(8)).number();
  const after = [NO_BYTES, ...prefixes].find((each) => each.bodyBytes === bodyBytes);
  if (after) return after;
  throw new ReplicationError(
    "corrupt",
    `the sender resumed the snapshot at byte ${bodyBytes}, which is not an offset this node offered`,
  );
}

function head(
  { term, last, members }: SnapshotOffer,
  { bodyBytes, checksum }: SnapshotSummary,
): Uint8Array {
  const writer = new ByteWriter(HEAD_BYTES + (members ? 8 + members.length : 0))
    .byte(members ? VERSION_WITH_MEMBERS : VERSION)
    .number(term)
    .number(last.index)
    .number(last.term)
    .number(bodyBytes)
    .number(checksum);
  return (members ? writer.number(members.length).raw(members) : writer).finish();
}

async function readHead(
  source: ChunkSource,
): Promise<{ readonly offer: SnapshotOffer; readonly summary: SnapshotSummary }> {
  const damaged = (): Error =>
    new ReplicationError("damaged", "a snapshot stream does not start with a valid offer");
  const reader = new ByteReader(await source.take(HEAD_BYTES), damaged);
  const version = reader.byte();
  if (version !== VERSION && version !== VERSION_WITH_MEMBERS) throw damaged();
  const term = reader.number();
  const last = { index: reader.number(), term: reader.number() };
  const summary = { bodyBytes: reader.number(), checksum: reader.number() };
  if (version === VERSION) return { offer: { term, last, members: undefined }, summary };
  const length = new ByteReader(await source.take(8), damaged).number();
  return { offer: { term, last, members: await source.take(length) }, summary };
}

/** Yields `chunks`, and throws `damaged` unless their total size is `length`. */
async function* exactly(
  length: number,
  chunks: AsyncIterable<Uint8Array>,
  from: string,
): AsyncIterable<Uint8Array> {
  let left = length;
  for await (const chunk of chunks) {
    left -= chunk.length;
    if (left < 0) break;
    yield chunk;
  }
  if (left !== 0)
    throw new ReplicationError(
      "damaged",
      `the snapshot from ${from} does not have the announced length of ${length} bytes`,
    );
}
