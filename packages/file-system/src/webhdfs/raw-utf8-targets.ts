/**
 * Hadoop's client sends non-ASCII characters in a request target as raw UTF-8. HDFS accepts that,
 * but Node's HTTP parser rejects it, even with `insecureHTTPParser`. This module percent-encodes
 * those bytes before the parser sees them.
 *
 * It does not parse HTTP itself. It changes only the bytes up to the first line feed after the
 * parser has reported the previous request complete, and those can never belong to a body. A
 * pipelined request that shares a packet with its predecessor is passed on unchanged.
 */
import { isAscii } from "node:buffer";
import { createServer, IncomingMessage, type Server, type ServerOptions } from "node:http";
import type { Socket } from "node:net";

const LINE_FEED = 0x0a;

/** Creates an HTTP server that accepts raw UTF-8 in request targets. */
export function createUtf8Server(options: ServerOptions): Server {
  const encoders = new WeakMap<Socket, RequestLineEncoder>();
  // Unlike the `request` event, this also sees the requests that Node rejects on its own.
  class TrackedRequest extends IncomingMessage {
    constructor(socket: Socket) {
      super(socket);
      encoders.get(socket)?.track(this);
    }
  }
  const server = createServer({ ...options, IncomingMessage: TrackedRequest });
  return server.on("connection", (socket: Socket) => {
    const encoder = new RequestLineEncoder();
    encoders.set(socket, encoder);
    // The server's own listener has run, so the parser is the socket's only reader.
    const parsers = socket.listeners("data");
    socket.removeAllListeners("data").on("data", (chunk: Buffer<ArrayBuffer>) => {
      const encoded = encoder.encode(chunk);
      for (const parse of parsers) parse.call(socket, encoded);
    });
  });
}

/** Percent-encodes the non-ASCII bytes in the request lines of one connection. */
class RequestLineEncoder {
  #isInRequestLine = true;
  #request: IncomingMessage | undefined;

  /** Called when the parser has read the headers of a request. */
  track(request: IncomingMessage): void {
    this.#request = request;
  }

  encode(chunk: Buffer<ArrayBuffer>): Buffer<ArrayBuffer> {
    if (this.#request?.complete) {
      this.#request = undefined;
      this.#isInRequestLine = true;
    }
    if (!this.#isInRequestLine) return chunk;
    const end = chunk.indexOf(LINE_FEED);
    this.#isInRequestLine = end < 0;
    const line = end < 0 ? chunk : chunk.subarray(0, end);
    if (isAscii(line)) return chunk;
    const encoded = line
      .toString("latin1")
      .replaceAll(/[\u0080-\u00FF]/g, (byte) => `%${byte.charCodeAt(0).toString(16)}`);
    return Buffer.concat([Buffer.from(encoded), chunk.subarray(line.length)]);
  }
}
