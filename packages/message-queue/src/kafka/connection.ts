import type { Timer } from "@quorate/runtime";
import { once } from "node:events";
import type { Socket } from "node:net";
import { COMMIT_HANDLERS } from "./commit-handlers.ts";
import { GROUP_HANDLERS } from "./group-handlers.ts";
import { ERROR, type Listener } from "./handlers.ts";
import { APIS, type Requests, type Responses } from "./messages.generated.ts";
import { RECORD_HANDLERS } from "./record-handlers.ts";
import { MECHANISMS, type SaslStep, type Users } from "./sasl.ts";
import { TOPIC_HANDLERS } from "./topic-handlers.ts";
import { type Api, WireReader, WireWriter } from "./wire.ts";

const HANDLERS = { ...RECORD_HANDLERS, ...TOPIC_HANDLERS, ...GROUP_HANDLERS, ...COMMIT_HANDLERS };
const BY_KEY = new Map(APIS.map((api) => [api.key, api]));
const API_KEYS = APIS.map(({ name, key, versions }) => ({
  apiKey: key,
  // Unless it is offered these, which it never uses, librdkafka compresses nothing.
  minVersion: name === "Produce" ? 0 : versions[0],
  maxVersion: versions[1],
}));

/** As Kafka's `socket.request.max.bytes`. */
const MAX_REQUEST_BYTES = 100 * 1_024 * 1_024;
/** Of one who has not said who he is. */
const STRANGER = { requestBytes: 8_192, withinMs: 10_000 };
/** Of requests without an answer; beyond either, the socket is not read. */
const UNANSWERED = { requests: 256, bytes: 16 * 1_024 * 1_024 };

export interface ConnectionOptions {
  readonly listener: Listener;
  readonly number: number;
  readonly users: Users | undefined;
  readonly onRefusal: (error: Error) => void;
}

/** One client's socket. Requests take effect, and are answered, in their order; those that produce share their commits. */
export class Connection {
  readonly #socket: Socket;
  readonly #options: ConnectionOptions;
  readonly #host: string;
  readonly #ended = new AbortController();
  #chunks: Buffer[] = [];
  #length = 0;
  readonly #unanswered = { requests: 0, bytes: 0 };
  /** When all requests so far are answered; and all but those that produce. */
  #answered: Promise<void> = Promise.resolve();
  #othersAnswered: Promise<void> = this.#answered;
  /** Runs until the client has proved who it is. */
  #stranger: Timer | undefined;
  #sasl: SaslStep | undefined;
  #isRefused = false;

  constructor(socket: Socket, options: ConnectionOptions) {
    this.#socket = socket;
    this.#options = options;
    this.#host = socket.remoteAddress ?? "";
  }

  serve(): void {
    const socket = this.#socket;
    const { users, listener } = this.#options;
    const late = (): void => this.#refuse(new Error("it has not signed in"));
    this.#stranger = users && listener.broker.env.clock.setTimer(STRANGER.withinMs, late);
    socket.on("error", () => {}); // it closes
    socket.on("close", () => {
      this.#stranger?.cancel();
      this.#ended.abort();
    });
    socket.on("data", (chunk: Buffer) => {
      this.#chunks.push(chunk);
      this.#length += chunk.length;
      this.#readOn();
    });
  }

  #readOn(): void {
    const unanswered = this.#unanswered;
    try {
      while (unanswered.requests < UNANSWERED.requests && unanswered.bytes < UNANSWERED.bytes) {
        const frame = this.#isRefused ? undefined : this.#nextFrame();
        if (!frame) return void this.#socket.resume();
        this.#begin(frame);
      }
      this.#socket.pause();
    } catch (error) {
      this.#refuse(error);
    }
  }

  #nextFrame(): Buffer | undefined {
    if (this.#length < 4) return undefined;
    const size = this.#first(4).readUInt32BE();
    if (size > (this.#stranger ? STRANGER.requestBytes : MAX_REQUEST_BYTES)) {
      throw new Error(`it announces ${size} bytes: does it speak TLS or HTTP?`);
    }
    if (this.#length < 4 + size) return undefined;
    const bytes = this.#first(4 + size);
    if (bytes.length === 4 + size) this.#chunks.shift();
    else this.#chunks[0] = bytes.subarray(4 + size);
    this.#length -= 4 + size;
    return bytes.subarray(4, 4 + size);
  }

  /** The first chunk, with at least so many bytes. */
  #first(length: number): Buffer {
    if (this.#chunks[0]!.length < length) this.#chunks = [Buffer.concat(this.#chunks)];
    return this.#chunks[0]!;
  }

  #begin(frame: Buffer): void {
    const api = BY_KEY.get(frame.readInt16BE());
    if (!api) throw new Error(`API ${frame.readInt16BE()} is not supported`);
    const produces = api.name === "Produce";
    const response = (produces ? this.#othersAnswered : this.#answered)
      .then(() => (this.#isRefused ? [] : this.#respond(api, frame)))
      .catch((error: unknown) => (this.#refuse(error), []));
    this.#unanswered.requests++;
    this.#unanswered.bytes += frame.length;
    this.#answered = this.#answered.then(async () => {
      await this.#write(await response);
      this.#unanswered.requests--;
      this.#unanswered.bytes -= frame.length;
      this.#readOn();
    });
    if (!produces) this.#othersAnswered = this.#answered;
  }

  async #write(chunks: readonly Buffer[]): Promise<void> {
    const socket = this.#socket;
    if (!socket.writable) return;
    // Answers that are ready together leave together.
    socket.cork();
    process.nextTick(() => socket.uncork());
    for (const chunk of chunks) socket.write(chunk);
    if (socket.writableNeedDrain)
      await once(socket, "drain", { signal: this.#ended.signal }).catch(() => {});
  }

  async #respond(api: Api<keyof Requests>, frame: Buffer): Promise<readonly Buffer[]> {
    const { name, versions } = api;
    const version = frame.readInt16BE(2);
    const isKnown = version >= versions[0] && version <= versions[1];
    const writer = new WireWriter(api, isKnown ? version : 0);
    writer.integer(frame.readInt32BE(4), 4);
    if (name === "ApiVersions") {
      // So that any client can read it: a header without tagged fields, and an error in version 0.
      writer.structure(api.response, {
        errorCode: isKnown ? 0 : ERROR.UNSUPPORTED_VERSION,
        apiKeys: API_KEYS,
      });
      return writer.finish();
    }
    if (!isKnown) throw new Error(`version ${version} of ${name} is not supported`);
    const bodyAt = 10 + Math.max(0, frame.readInt16BE(8));
    const reader = new WireReader(frame.subarray(bodyAt), api, version);
    reader.structure([]);
    const request = reader.structure(api.request);
    const response = await this.#answer(
      name,
      request as never,
      version,
      frame.toString("utf8", 10, bodyAt),
    );
    if (request["acks"] === 0) return [];
    writer.structure([], {});
    writer.structure(api.response, response);
    return writer.finish();
  }

  async #answer(
    name: Exclude<keyof Requests, "ApiVersions">,
    request: never,
    version: number,
    client: string,
  ): Promise<object> {
    if (name === "SaslHandshake") return this.#handshake(request);
    if (name === "SaslAuthenticate") return this.#authenticate(request);
    if (this.#stranger) throw new Error(`it asks for ${name} and has not signed in`);
    const { listener, number: connection } = this.#options;
    return HANDLERS[name](request, {
      ...listener,
      version,
      client,
      connection,
      host: this.#host,
      signal: this.#ended.signal,
    });
  }

  #handshake({ mechanism }: Requests["SaslHandshake"]): Responses["SaslHandshake"] {
    const { users } = this.#options;
    if (this.#sasl) throw new Error("it tries to sign in once more");
    this.#sasl = users?.begin(mechanism);
    return {
      errorCode: this.#sasl ? 0 : ERROR.UNSUPPORTED_SASL_MECHANISM,
      mechanisms: users ? MECHANISMS : [],
    };
  }

  #authenticate({ authBytes }: Requests["SaslAuthenticate"]): Responses["SaslAuthenticate"] {
    const step = this.#sasl?.(authBytes.toString());
    // One try a connection.
    this.#sasl = step?.next ?? (() => undefined);
    if (!step)
      return {
        errorCode: ERROR.SASL_AUTHENTICATION_FAILED,
        errorMessage: "the name or the password is wrong",
      };
    if (!step.next) {
      this.#stranger?.cancel();
      this.#stranger = undefined;
    }
    return { authBytes: Buffer.from(step.answer) };
  }

  /** The protocol has no other answer to what cannot be understood. */
  #refuse(cause: unknown): void {
    if (this.#isRefused) return;
    this.#isRefused = true;
    this.#socket.destroy();
    this.#options.onRefusal(
      new Error(`a connection from ${this.#host} was closed: ${(cause as Error).message}`, {
        cause,
      }),
    );
  }
}
