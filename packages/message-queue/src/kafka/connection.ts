import type { Timer } from "@quorate/runtime";
import { once } from "node:events";
import type { Socket } from "node:net";
import { CLUSTER_HANDLERS } from "./cluster-handlers.ts";
import { COMMIT_HANDLERS } from "./commit-handlers.ts";
import { CONFIG_HANDLERS } from "./config-handlers.ts";
import { GROUP_ADMIN_HANDLERS } from "./group-admin-handlers.ts";
import { GROUP_HANDLERS } from "./group-handlers.ts";
import { ERROR, type Listener } from "./handlers.ts";
import { APIS, type Requests, type Responses } from "./messages.generated.ts";
import { RECORD_HANDLERS } from "./record-handlers.ts";
import { MECHANISMS, type SaslStep, type Users } from "./sasl.ts";
import { TOPIC_HANDLERS } from "./topic-handlers.ts";
import { type Api, readString, WireReader, WireWriter } from "./wire.ts";

const HANDLERS = {
  ...RECORD_HANDLERS,
  ...TOPIC_HANDLERS,
  ...GROUP_HANDLERS,
  ...COMMIT_HANDLERS,
  ...CLUSTER_HANDLERS,
  ...CONFIG_HANDLERS,
  ...GROUP_ADMIN_HANDLERS,
};
const BY_KEY = new Map(APIS.map((api) => [api.key, api]));
const API_KEYS = APIS.map(({ name, key, versions }) => ({
  apiKey: key,
  // librdkafka disables compression unless versions 0 to 2 are advertised. It never sends them.
  minVersion: name === "Produce" ? 0 : versions[0],
  maxVersion: versions[1],
}));

/** The API key, the version, the correlation ID and the length of the client ID. */
const MIN_HEADER_BYTES = 10;
/** The default of Kafka's `socket.request.max.bytes`. */
const MAX_REQUEST_BYTES = 100 * 1_024 * 1_024;
/** Limits for a client that has not authenticated yet. */
const UNAUTHENTICATED = { requestBytes: 8_192, timeoutMs: 10_000 };
/** Limits for requests that await their response. At either limit, the socket is paused. */
const MAX_PENDING = { requests: 256, bytes: 16 * 1_024 * 1_024 };

export interface ConnectionOptions {
  readonly listener: Listener;
  readonly number: number;
  readonly users: Users | undefined;
  readonly onClientError: (error: Error) => void;
}

/**
 * One client's connection. Requests take effect and receive their responses in order. Consecutive
 * Produce requests run concurrently, so that they share disk syncs.
 */
export class Connection {
  readonly #socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #host: string;
  readonly #closed = new AbortController();
  #chunks: Buffer[] = [];
  #length = 0;
  readonly #pending = { requests: 0, bytes: 0 };
  /** Resolves when all requests so far have been responded to. */
  #responded: Promise<void> = Promise.resolve();
  /** Resolves when the last request other than Produce has been responded to. */
  #othersResponded: Promise<void> = this.#responded;
  /** The deadline for authentication. Undefined once the client is authenticated. */
  #authTimer: Timer | undefined;
  #sasl: SaslStep | undefined;
  /** After SaslHandshake version 0, SASL tokens are sent without a request header. */
  #expectsBareToken = false;
  #isRejected = false;

  constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#host = socket.remoteAddress ?? "";
  }

  serve(): void {
    const socket = this.#socket;
    const { users, listener } = this.#options;
    const late = (): void =>
      this.#reject(
        new Error(`the client did not authenticate within ${UNAUTHENTICATED.timeoutMs} ms`),
      );
    this.#authTimer = users && listener.broker.env.clock.setTimer(UNAUTHENTICATED.timeoutMs, late);
    socket.on("error", () => {}); // A close event follows.
    socket.on("close", () => {
      this.#authTimer?.cancel();
      this.#closed.abort();
    });
    socket.on("data", (chunk: Buffer) => {
      this.#chunks.push(chunk);
      this.#length += chunk.length;
      this.#readFrames();
    });
  }

  #readFrames(): void {
    const pending = this.#pending;
    try {
      // During authentication, each response decides how the next frame is parsed.
      const maxRequests = this.#authTimer ? 1 : MAX_PENDING.requests;
      while (pending.requests < maxRequests && pending.bytes < MAX_PENDING.bytes) {
        const frame = this.#isRejected ? undefined : this.#nextFrame();
        if (!frame) return void this.#socket.resume();
        this.#start(frame);
      }
      this.#socket.pause();
    } catch (error) {
      this.#reject(error);
    }
  }

  #nextFrame(): Buffer | undefined {
    if (this.#length < 4) return undefined;
    const size = this.#first(4).readUInt32BE();
    const limit = this.#authTimer ? UNAUTHENTICATED.requestBytes : MAX_REQUEST_BYTES;
    if (size > limit) {
      throw new Error(
        `a request of ${size} bytes exceeds the limit of ${limit}; is the client using TLS or HTTP?`,
      );
    }
    if (this.#length < 4 + size) return undefined;
    const bytes = this.#first(4 + size);
    if (bytes.length === 4 + size) this.#chunks.shift();
    else this.#chunks[0] = bytes.subarray(4 + size);
    this.#length -= 4 + size;
    return bytes.subarray(4, 4 + size);
  }

  /** Returns the first chunk, after merging chunks if it is shorter than `length`. */
  #first(length: number): Buffer {
    if (this.#chunks[0]!.length < length) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!;
  }

  #start(frame: Buffer): void {
    const api = this.#expectsBareToken ? undefined : apiOf(frame);
    const produces = api?.name === "Produce";
    const response = (produces ? this.#othersResponded : this.#responded)
      .then(() => {
        if (this.#isRejected) return [];
        return api ? this.#respond(api, frame) : this.#respondToBareToken(frame);
      })
      .catch((error: unknown) => {
        this.#reject(error);
        return [];
      });
    this.#pending.requests++;
    this.#pending.bytes += frame.length;
    this.#responded = this.#responded.then(async () => {
      await this.#write(await response);
      this.#pending.requests--;
      this.#pending.bytes -= frame.length;
      this.#readFrames();
    });
    if (!produces) this.#othersResponded = this.#responded;
  }

  async #write(chunks: readonly Buffer[]): Promise<void> {
    const socket = this.#socket;
    if (!socket.writable) return;
    // Responses that are ready in the same tick share one write.
    socket.cork();
    process.nextTick(() => socket.uncork());
    for (const chunk of chunks) socket.write(chunk);
    if (socket.writableNeedDrain)
      await once(socket, "drain", { signal: this.#closed.signal }).catch(() => {});
  }

  async #respond(api: Api<keyof Requests>, frame: Buffer): Promise<readonly Buffer[]> {
    const { name, versions } = api;
    const version = frame.readInt16BE(2);
    const isKnown = version >= versions[0] && version <= versions[1];
    const writer = new WireWriter(api, isKnown ? version : 0);
    writer.integer(frame.readInt32BE(4), 4);
    if (name === "ApiVersions") {
      // Any client must be able to parse this: the header has no tagged fields, and errors use version 0.
      writer.structure(api.response, {
        errorCode: isKnown ? 0 : ERROR.UNSUPPORTED_VERSION,
        apiKeys: API_KEYS,
      });
      return writer.finish();
    }
    if (!isKnown) throw new Error(`version ${version} of ${name} is not supported`);
    const bodyAt = 10 + Math.max(0, frame.readInt16BE(8));
    const reader = new WireReader(frame.subarray(bodyAt), api, version);
    // In flexible versions, a header ends with tagged fields, as an empty structure does.
    reader.structure([]);
    const request = reader.structure(api.request);
    const response = await this.#handle(
      name,
      request as never,
      version,
      readString(frame, 10, bodyAt),
    );
    if (request["acks"] === 0) return [];
    writer.structure([], {});
    writer.structure(api.response, response);
    return writer.finish();
  }

  async #handle(
    name: Exclude<keyof Requests, "ApiVersions">,
    request: never,
    version: number,
    client: string,
  ): Promise<object> {
    if (name === "SaslHandshake") return this.#handshake(request, version);
    if (name === "SaslAuthenticate") return this.#authenticate(request);
    if (this.#authTimer) throw new Error(`the client sent ${name} before authenticating`);
    const { listener, number: connection } = this.#options;
    return HANDLERS[name](request, {
      ...listener,
      version,
      client,
      connection,
      host: this.#host,
      signal: this.#closed.signal,
    });
  }

  #handshake(
    { mechanism }: Requests["SaslHandshake"],
    version: number,
  ): Responses["SaslHandshake"] {
    const { users } = this.#options;
    if (this.#sasl) throw new Error("the client sent a second SaslHandshake");
    this.#sasl = users?.start(mechanism);
    this.#expectsBareToken = version === 0 && this.#sasl !== undefined;
    return {
      errorCode: this.#sasl ? 0 : ERROR.UNSUPPORTED_SASL_MECHANISM,
      mechanisms: users ? MECHANISMS : [],
    };
  }

  /** A bare token has no error response, so a failure closes the connection. */
  #respondToBareToken(token: Buffer): readonly Buffer[] {
    const { authBytes, errorMessage } = this.#authenticate({ authBytes: token });
    if (!authBytes) throw new Error(`authentication failed: ${errorMessage}`);
    const frame = Buffer.concat([Buffer.alloc(4), authBytes]);
    frame.writeInt32BE(authBytes.length);
    return [frame];
  }

  #authenticate({ authBytes }: Requests["SaslAuthenticate"]): Responses["SaslAuthenticate"] {
    const step = this.#sasl?.(authBytes.toString());
    // A connection gets one attempt.
    this.#sasl = step?.next ?? (() => undefined);
    if (!step)
      return {
        errorCode: ERROR.SASL_AUTHENTICATION_FAILED,
        errorMessage: "the user name or the password is wrong",
      };
    if (!step.next) {
      this.#authTimer?.cancel();
      this.#authTimer = undefined;
      this.#expectsBareToken = false;
    }
    return { authBytes: Buffer.from(step.response) };
  }

  /** Closes the connection: the protocol has no error response for a request that cannot be parsed. */
  #reject(cause: unknown): void {
    if (this.#isRejected) return;
    this.#isRejected = true;
    this.#socket.destroy();
    this.#options.onClientError(
      new Error(`a connection from ${this.#host} was closed: ${(cause as Error).message}`, {
        cause,
      }),
    );
  }
}

function apiOf(frame: Buffer): Api<keyof Requests> {
  if (frame.length < MIN_HEADER_BYTES) throw new Error("the request is shorter than a header");
  const api = BY_KEY.get(frame.readInt16BE());
  if (!api) throw new Error(`API ${frame.readInt16BE()} is not supported`);
  return api;
}
