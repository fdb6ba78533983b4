import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import type { AddressInfo } from "node:net";
import { Reader, Writer } from "@platformatic/kafka";

const TOPIC_ID = "00000000-0000-4000-8000-000000000001";
const NONE = 0;
const OFFSET_OUT_OF_RANGE = 1;
const UNKNOWN_TOPIC = 3;
const MESSAGE_TOO_LARGE = 10;
const READ_COMMITTED = 1;

type Handler = (request: Reader) => Writer;

/** A record batch as it was received, with its assigned offset. */
interface Stored {
  readonly offset: number;
  readonly count: number;
  readonly bytes: Buffer;
}

/** A broker with one single-partition topic `t`, for faults that are hard to provoke. */
export class FakeBroker implements AsyncDisposable {
  /** Selects the requests that get no response, by API key. `silences` counts them. */
  isSilentTo: (apiKey: number) => boolean = () => false;
  silences = 0;
  /** The start of the first open transaction, if any. */
  lastStableOffset: number | undefined;
  /** The first offset that retention has not deleted. */
  firstOffset = 0;
  maxMessageBytes = Infinity;
  /** The sizes of all received batches, including rejected ones. */
  readonly sizes: number[] = [];
  /** Offsets that groups have committed. */
  readonly committed = new Map<string, number>();
  /** The error codes of the next requests to end a transaction. */
  endErrors: number[] = [];
  readonly #log: Stored[] = [];
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();
  readonly #dead = new WeakSet<Socket>();
  /** Handlers by API key. Each supports only the version that the client uses. */
  readonly #handlers: ReadonlyMap<number, Handler> = new Map<number, Handler>([
    [0, (request) => this.#produce(request)],
    [1, (request) => this.#fetch(request)],
    [2, (request) => this.#listOffsets(request)],
    [3, (request) => this.#metadata(request)],
    [9, (request) => this.#offsetFetch(request)],
    [10, (request) => this.#findCoordinator(request)],
    [18, () => apiVersions()],
    [22, () => Writer.create().appendInt32(0).appendInt16(NONE).appendInt64(7n).appendInt16(0)],
    [26, () => this.#endTransaction()],
  ]);

  private constructor() {
    this.#server = createServer((socket) => this.#serve(socket));
  }

  static async start(): Promise<FakeBroker> {
    const broker = new FakeBroker();
    broker.#server.listen(0, "127.0.0.1");
    await once(broker.#server, "listening");
    return broker;
  }

  get address(): string {
    return `127.0.0.1:${this.#port}`;
  }

  get nextOffset(): number {
    const last = this.#log.at(-1);
    return last ? last.offset + last.count : 0;
  }

  /** Stops responding on the existing connections, as if they were half-open. */
  silenceConnections(): void {
    for (const socket of this.#sockets) this.#dead.add(socket);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
    await once(this.#server, "close");
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  #serve(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on("error", () => {});
    socket.on("close", () => this.#sockets.delete(socket));
    let rest = Buffer.alloc(0);
    socket.on("data", (chunk: Buffer) => {
      rest = Buffer.concat([rest, chunk]);
      while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
        const end = 4 + rest.readInt32BE(0);
        this.#handle(socket, Reader.from(rest.subarray(4, end)));
        rest = rest.subarray(end);
      }
    });
  }

  #handle(socket: Socket, request: Reader): void {
    const apiKey = request.readInt16();
    request.readInt16();
    const correlationId = request.readInt32();
    request.readNullableString(false);
    request.readTaggedFields();
    if (this.isSilentTo(apiKey) || this.#dead.has(socket)) {
      this.silences++;
      return;
    }
    const handler = this.#handlers.get(apiKey);
    if (!handler) throw new Error(`the fake broker does not support API key ${apiKey}`);
    const response = Writer.create().appendInt32(correlationId);
    // Only the ApiVersions response has a header without tagged fields.
    if (apiKey !== 18) response.appendTaggedFields();
    const { buffer } = response.appendFrom(handler(request)).appendTaggedFields().prependLength();
    socket.write(buffer);
  }

  #metadata(request: Reader): Writer {
    const requested = request.readArray((r) => {
      r.readUUID();
      return r.readNullableString();
    }) as string[];
    const nodes = (writer: Writer): Writer =>
      writer.appendArray([1], (w, node) => void w.appendInt32(node), true, false);
    return Writer.create()
      .appendInt32(0)
      .appendArray([1], (w, node) => {
        w.appendInt32(node).appendString("127.0.0.1").appendInt32(this.#port).appendString(null);
      })
      .appendString("fake")
      .appendInt32(1)
      .appendArray(requested.length === 0 ? ["t"] : requested, (w, name) => {
        const isKnown = name === "t";
        w.appendInt16(isKnown ? NONE : UNKNOWN_TOPIC)
          .appendString(name)
          .appendUUID(TOPIC_ID);
        w.appendBoolean(false)
          .appendArray(isKnown ? [0] : [], (of, partition) => {
            of.appendInt16(NONE).appendInt32(partition).appendInt32(1).appendInt32(0);
            nodes(nodes(of)).appendArray([], () => {}, true, false);
          })
          .appendInt32(0);
      });
  }

  #findCoordinator(request: Reader): Writer {
    request.readInt8();
    const keys = request.readArray((r) => r.readString(), true, false);
    return Writer.create()
      .appendInt32(0)
      .appendArray(keys, (w, key) => {
        w.appendString(key).appendInt32(1).appendString("127.0.0.1").appendInt32(this.#port);
        w.appendInt16(NONE).appendString(null);
      });
  }

  #endTransaction(): Writer {
    const code = this.endErrors.shift() ?? NONE;
    return Writer.create().appendInt32(0).appendInt16(code);
  }

  #listOffsets(request: Reader): Writer {
    request.readInt32();
    const isCommitted = request.readInt8() === READ_COMMITTED;
    const [topic] = request.readArray((r) => {
      r.readString();
      return r.readArray((of) => [of.readInt32(), of.readInt32(), Number(of.readInt64())]);
    }) as [[[number, number, number]]];
    const end = (isCommitted && this.lastStableOffset) || this.nextOffset;
    const offset = topic[0][2] === -2 ? this.firstOffset : end;
    return Writer.create()
      .appendInt32(0)
      .appendArray(["t"], (w, name) => {
        w.appendString(name).appendArray([offset], (of, found) => {
          of.appendInt32(0).appendInt16(NONE).appendInt64(-1n).appendInt64(BigInt(found));
          of.appendInt32(0);
        });
      });
  }

  #offsetFetch(request: Reader): Writer {
    const [group] = request.readArray((r) => {
      const name = r.readString();
      r.readArray((of) => {
        of.readString();
        of.readArray((one) => one.readInt32(), true, false);
      });
      return name;
    }) as [string];
    const offset = BigInt(this.committed.get(group) ?? -1);
    return Writer.create()
      .appendInt32(0)
      .appendArray([group], (w, name) => {
        w.appendString(name).appendArray(["t"], (of, topic) => {
          of.appendString(topic).appendArray([0], (one, partition) => {
            one.appendInt32(partition).appendInt64(offset).appendInt32(-1);
            one.appendString("").appendInt16(NONE);
          });
        });
        w.appendInt16(NONE);
      });
  }

  #produce(request: Reader): Writer {
    request.readNullableString();
    request.readInt16();
    request.readInt32();
    const [[bytes]] = request.readArray((r) => {
      r.readString();
      return r.readArray((of) => {
        of.readInt32();
        return Buffer.from(of.readBytes());
      });
    }) as [[Buffer]];
    const offset = this.nextOffset;
    const isTooLarge = bytes.length > this.maxMessageBytes;
    this.sizes.push(bytes.length);
    if (!isTooLarge) {
      bytes.writeBigInt64BE(BigInt(offset), 0);
      this.#log.push({ offset, count: bytes.readInt32BE(57), bytes });
    }
    return Writer.create()
      .appendArray(["t"], (w, name) => {
        w.appendString(name).appendArray([offset], (of) => {
          of.appendInt32(0).appendInt16(isTooLarge ? MESSAGE_TOO_LARGE : NONE);
          of.appendInt64(BigInt(isTooLarge ? -1 : offset))
            .appendInt64(-1n)
            .appendInt64(0n);
          of.appendArray([], () => {}).appendString(null);
        });
      })
      .appendInt32(0);
  }

  #fetch(request: Reader): Writer {
    for (let skipped = 0; skipped < 4; skipped++) request.readInt32();
    const isCommitted = request.readInt8() === READ_COMMITTED;
    request.readInt32();
    request.readInt32();
    const [[offset]] = request.readArray((r) => {
      r.readUUID();
      return r.readArray((of) => {
        of.readInt32();
        of.readInt32();
        const from = Number(of.readInt64());
        of.readInt32();
        of.readInt64();
        of.readInt32();
        return from;
      });
    }) as [[number]];
    const end = (isCommitted && this.lastStableOffset) || this.nextOffset;
    const isOut = offset < this.firstOffset || offset > this.nextOffset;
    const found = this.#log.filter((one) => one.offset + one.count > offset && one.offset < end);
    const error = isOut ? OFFSET_OUT_OF_RANGE : NONE;
    return Writer.create()
      .appendInt32(0)
      .appendInt16(NONE)
      .appendInt32(0)
      .appendArray([TOPIC_ID], (w, id) => {
        w.appendUUID(id).appendArray([0], (of, partition) => {
          of.appendInt32(partition).appendInt16(error).appendInt64(BigInt(this.nextOffset));
          of.appendInt64(BigInt(end)).appendInt64(BigInt(this.firstOffset));
          of.appendArray([], () => {}).appendInt32(-1);
          of.appendBytes(Buffer.concat(isOut ? [] : found.map(({ bytes }) => bytes)));
        });
      });
  }
}

function apiVersions(): Writer {
  return Writer.create()
    .appendInt16(NONE)
    .appendArray([3], (w, key) => void w.appendInt16(key).appendInt16(12).appendInt16(12))
    .appendInt32(0);
}
