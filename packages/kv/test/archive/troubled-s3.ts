import { once } from "node:events";
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { seededRandom, systemClock } from "@quorate/runtime";
import { type ObjectStore, s3Objects, type S3Options } from "../../src/archive/index.ts";

/** Handles one request after its body was read. */
export type Responder = (response: ServerResponse, request: SeenRequest) => void;

export interface SeenRequest {
  /** Method and target. */
  readonly line: string;
  readonly headers: IncomingMessage["headers"];
  readonly body: string;
}

export const KEY = { accessKeyId: "its-id", secretAccessKey: "its-secret" };

/** A server on 127.0.0.1 with scripted responses, which mimics S3's failures. */
export class TroubledS3 {
  readonly seen: SeenRequest[] = [];
  readonly #server: Server;
  #responders: Responder[] = [];

  private constructor() {
    this.#server = createServer((request, response) => void this.#respond(request, response));
  }

  static async start(): Promise<TroubledS3> {
    const it = new TroubledS3();
    await once(it.#server.listen(0, "127.0.0.1"), "listening");
    return it;
  }

  /**
   * Returns an object store on this server, with no delay between retries. Each request uses the
   * next of `responders`, and the last one repeats.
   */
  objects(responders: Responder[], options: Partial<S3Options> = {}): ObjectStore {
    this.script(responders);
    const { endpoint } = this;
    const given = { bucket: "backups", prefix: "p/", endpoint, region: "here", credentials: KEY };
    const setTimer: typeof systemClock.setTimer = (_delayMs, fire) => systemClock.setTimer(0, fire);
    return s3Objects(
      { ...given, ...options },
      { clock: { ...systemClock, setTimer }, random: seededRandom("s3") },
    );
  }

  /** Sets the responses to the next requests, and clears the recorded requests. */
  script(responders: Responder[]): void {
    this.#responders = responders;
    this.seen.length = 0;
  }

  get endpoint(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  get lines(): string[] {
    return this.seen.map(({ line }) => line);
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await once(this.#server.close(), "close");
  }

  async #respond(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request as AsyncIterable<Buffer>) chunks.push(chunk);
    const body = Buffer.concat(chunks).toString("latin1");
    // The SDK adds the name of the operation to the query.
    const target = request.url!.replace(/[?&]x-id=\w+$/, "");
    const seen = { line: `${request.method} ${target}`, headers: request.headers, body };
    this.seen.push(seen);
    const respond = this.#responders.length > 1 ? this.#responders.shift()! : this.#responders[0]!;
    respond(response, seen);
  }
}

/** Responds with this body, such as an XML error. */
export function respondWith(
  status: number,
  body = "",
  headers: Record<string, string> = {},
): Responder {
  return (response) => void response.writeHead(status, headers).end(body);
}

export function fails(status: number, code: string, message = "Its words.", more = ""): Responder {
  const error = `<Code>${code}</Code><Message>${message}</Message>${more}`;
  return respondWith(status, `<?xml version="1.0" encoding="UTF-8"?>\n<Error>${error}</Error>`);
}

export const stored: Responder = respondWith(200, "", { etag: '"stored"' });

/** Declares the length of `content` from offset `from`, and breaks the connection after `bytes`. */
export function breaks(
  content: string | Buffer,
  etag: string,
  from: number,
  bytes: number,
): Responder {
  const all = typeof content === "string" ? Buffer.from(content) : content;
  return (response) => {
    const total = all.length;
    response.writeHead(from > 0 ? 206 : 200, {
      etag,
      "content-length": total - from,
      ...(from > 0 && { "content-range": `bytes ${from}-${total - 1}/${total}` }),
    });
    response.write(all.subarray(from, from + bytes), () => response.destroy());
  };
}
