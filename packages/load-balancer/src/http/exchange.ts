import { IncomingMessage, type ServerResponse } from "node:http";
import type { Duplex } from "node:stream";
import type { Clock, Timer } from "@quorate/runtime";
import { type Dispatcher, errors } from "undici";
import type { Endpoint } from "../endpoint.ts";
import { failureReason } from "../evidence.ts";
import type { CallerHandler } from "../undici/caller-handler.ts";
import { endAfterUpload, errorStatus, RefusedRequest, sendError } from "./error-response.ts";
import { runResponseHook } from "./hooks.ts";
import type { ProxySettings } from "./options.ts";
import {
  flushHead,
  headerValues,
  informationalHead,
  type RawHeaders,
  rawHeaders,
  responseHeaders,
  responseTrailers,
  writeHead,
} from "./response-headers.ts";
import type { CookieAffinity } from "./session-affinity.ts";
import { hasStubSocket, isInjected, onceClosed } from "./hosts.ts";
import { connectTunnel } from "./tunnel.ts";
import type { UpgradeOffer } from "./upgrade.ts";

/** The state that all exchanges of one proxy share. */
export interface ExchangeContext {
  readonly settings: ProxySettings;
  readonly clock: Clock;
  readonly cookies: CookieAffinity | undefined;
  /** Called once, when the response or the tunnel has closed. */
  readonly onFinished: (exchange: Exchange) => void;
}

/** Properties of one request that affect its response. */
export interface ExchangeOptions {
  readonly acceptsTrailers: boolean;
  /** ID of the endpoint that the client's affinity cookie names. */
  readonly stickyId: string | undefined;
  /** Set if an upgrade is offered to the endpoint. */
  readonly upgrade: UpgradeOffer | undefined;
}

type Controller = Dispatcher.DispatchController;

/** Compression middleware adds `flush`, and holds back small writes until it is called. */
type FlushableResponse = ServerResponse & { readonly flush?: () => void };

/** Streams an endpoint's response to the client, with backpressure. */
export class Exchange implements CallerHandler {
  /** Position in the proxy's list of exchanges in flight. */
  index = -1;
  readonly #request: IncomingMessage;
  readonly #response: FlushableResponse;
  readonly #context: ExchangeContext;
  readonly #options: ExchangeOptions;
  #controller: Controller | undefined;
  #endpoint: Endpoint | undefined;
  #totalTimer: Timer | undefined;
  /** Limits the wait for a slow client. It stays set after the first pause of the response. */
  #drainTimer: Timer | undefined;
  /** The endpoint's socket, after it has switched protocols. */
  #upstream: Duplex | undefined;
  #isTunnel = false;
  #forwardsTrailers = false;
  #flushesChunks = false;
  /** Whether `terminate` has called `end`. Compression middleware sets `writableEnded` later. */
  #isEnding = false;
  #isUpstreamDone = false;

  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    context: ExchangeContext,
    options: ExchangeOptions,
  ) {
    this.#request = request;
    this.#response = response;
    this.#context = context;
    this.#options = options;
    const { totalTimeoutMs } = context.settings;
    if (totalTimeoutMs !== undefined && !options.upgrade) {
      this.#totalTimer = context.clock.setTimer(totalTimeoutMs, () => {
        const message = `no complete response within ${totalTimeoutMs} ms`;
        const cause = new DOMException(message, "TimeoutError");
        this.#fail(new RefusedRequest(504, message, { cause }));
      });
    }
    onceClosed(response, () => this.#onResponseClosed());
  }

  /** Whether this is a tunnel or an event stream, which no wait would let finish. */
  get isEndless(): boolean {
    return this.#upstream !== undefined || (!this.#isUpstreamDone && this.#canEndEarly());
  }

  /** Tells the client, if the head is still unsent, not to reuse the connection. */
  disableKeepAlive(): void {
    if (!this.#response.headersSent) this.#response.shouldKeepAlive = false;
  }

  /** Ends the exchange immediately, because the proxy is closing. */
  terminate(): void {
    if (this.#upstream) {
      this.#upstream.destroy();
      this.#options.upgrade?.socket.destroy();
    } else if (this.#isUpstreamDone) {
      this.#response.destroy();
    } else {
      this.#isEnding = this.#canEndEarly();
      if (this.#isEnding) this.#response.end();
      // Not 503: the endpoint may have processed the request.
      this.#fail(new RefusedRequest(504, "the proxy closed before the endpoint responded"));
    }
  }

  onRequestStart(controller: Controller): void {
    this.#controller = controller;
  }

  onEndpoint(endpoint: Endpoint): void {
    this.#endpoint = endpoint;
  }

  onResponseStart(controller: Controller, status: number, parsed: object, statusText = ""): void {
    const raw = rawHeaders(controller.rawHeaders, parsed);
    const response = this.#response;
    if (status < 200) {
      // RFC 9110 §15.2: informational responses are forwarded, except to HTTP/1.0 clients.
      if (this.#request.httpVersionMinor > 0 && !hasStubSocket(response)) {
        const head = informationalHead(status, statusText, responseHeaders(raw, false));
        response.socket?.write(head, "latin1");
      }
      return;
    }
    this.#forwardsTrailers =
      this.#options.acceptsTrailers && mayHaveTrailers(this.#request, raw, status);
    // Fastify's `inject` collects a plain body, which serverless-http would then parse as chunks.
    if (isInjected(this.#request)) response.useChunkedEncodingByDefault = false;
    this.#writeHead(status, statusText, raw);
    this.#flushesChunks =
      response.flush !== undefined && headerValues(raw, "content-length").length === 0;
    // If the body has already arrived, the head shares a packet with it. Otherwise it goes alone.
    queueMicrotask(() => {
      if (!response.writableEnded) flushHead(response);
    });
  }

  onResponseData(controller: Controller, chunk: Buffer): void {
    const response = this.#response;
    const hasCapacity = response.write(chunk);
    if (this.#flushesChunks) response.flush?.();
    if (hasCapacity) return;
    if (this.#drainTimer) this.#drainTimer.cancel();
    // One listener for all pauses: compression middleware cannot remove one that `once` has added.
    else response.on("drain", () => this.#onDrain());
    // undici's body timeout does not run while it is paused.
    const { clock, settings } = this.#context;
    this.#drainTimer = clock.setTimer(settings.idleTimeoutMs, () => response.destroy());
    controller.pause();
  }

  onResponseEnd(controller: Controller, parsed: object): void {
    this.#isUpstreamDone = true;
    try {
      if (this.#forwardsTrailers) {
        const trailers = rawHeaders(controller.rawTrailers, parsed);
        this.#response.addTrailers(responseTrailers(trailers));
      }
      endAfterUpload(this.#request, this.#response);
    } catch {
      // An invalid trailer, or a middleware's `end` threw.
      this.#response.destroy();
    }
  }

  onResponseError(_controller: Controller, error: Error): void {
    this.#isUpstreamDone = true;
    const response = this.#response;
    if (response.destroyed || response.writableEnded || this.#isEnding) return;
    if (response.headersSent) {
      const isIdle = (error as { readonly code?: unknown }).code === "UND_ERR_BODY_TIMEOUT";
      // Ending any other response here would make a truncated body look complete.
      if (isIdle && this.#canEndEarly()) response.end();
      else response.destroy(error);
      return;
    }
    const { connectFailureStatus } = this.#context.settings;
    const status =
      (failureReason(error) === "connect" && connectFailureStatus) || errorStatus(error);
    sendError(this.#request, response, status, error);
    this.#context.settings.onError?.(error, this.#request, status);
  }

  onRequestUpgrade(
    controller: Controller,
    _status: number,
    parsed: object,
    upstream: Duplex,
  ): void {
    this.#isUpstreamDone = true;
    upstream.on("error", () => upstream.destroy());
    const { upgrade } = this.#options;
    try {
      if (!upgrade) throw new Error("the endpoint switched protocols without an upgrade offer");
      this.#writeHead(101, "Switching Protocols", rawHeaders(controller.rawHeaders, parsed));
      this.#upstream = upstream;
      // Called once the 101 response has been sent.
      upgrade.takeOver = () => {
        if (this.#response.destroyed) return;
        this.#isTunnel = true;
        const { clock, settings, onFinished } = this.#context;
        connectTunnel(upgrade.socket, upstream, {
          clock,
          idleTimeoutMs: settings.idleTimeoutMs,
          onClose: () => onFinished(this),
        });
      };
      this.#response.end();
    } catch (error) {
      upstream.destroy();
      this.onResponseError(controller, error as Error);
    }
  }

  #writeHead(upstreamStatus: number, statusText: string, raw: RawHeaders): void {
    const { cookies, settings } = this.#context;
    const endpoint = this.#endpoint;
    let status = upstreamStatus;
    const announcesTrailers = this.#forwardsTrailers && this.#response.useChunkedEncodingByDefault;
    let headers = responseHeaders(raw, announcesTrailers);
    const { stickyId } = this.#options;
    // A retry that failed too is no reason to move the session.
    const keepsSession = stickyId !== undefined && upstreamStatus >= 500;
    const cookie = endpoint && !keepsSession ? cookies?.setCookie(stickyId, endpoint) : undefined;
    if (cookie !== undefined) headers.push("set-cookie", cookie);
    const hook = settings.rewriteResponse;
    if (hook && endpoint) {
      ({ status, headers } = runResponseHook(hook, status, headers, endpoint, this.#request));
    }
    // RFC 9110 §7.8: these two statuses must name the protocols.
    if (status === 101 || status === 426) {
      const protocols = headerValues(raw, "upgrade").join(", ");
      const closes = status === 426 && !this.#response.shouldKeepAlive;
      if (protocols !== "") {
        headers.push("connection", closes ? "upgrade, close" : "upgrade", "upgrade", protocols);
      }
    }
    writeHead(this.#response, status, status === upstreamStatus ? statusText : undefined, headers);
  }

  /**
   * Whether the response is an event stream that can end without an error. An `EventSource`, which
   * always uses GET, drops an incomplete event and reconnects.
   */
  #canEndEarly(): boolean {
    const response = this.#response;
    return (
      response.headersSent &&
      this.#request.method === "GET" &&
      /^text\/event-stream\b/i.test(String(response.getHeader("content-type"))) &&
      !response.hasHeader("content-length") &&
      !response.socket?.writableNeedDrain
    );
  }

  /** Aborts the upstream request, which then reports `reason` to `onResponseError`. */
  #fail(reason?: Error): void {
    if (!this.#isUpstreamDone) this.#controller?.abort(reason ?? new errors.RequestAbortedError());
  }

  #onDrain(): void {
    this.#drainTimer?.cancel();
    this.#controller?.resume();
  }

  #onResponseClosed(): void {
    this.#totalTimer?.cancel();
    this.#drainTimer?.cancel();
    if (this.#isTunnel) return;
    this.#upstream?.destroy();
    this.#fail();
    this.#context.onFinished(this);
  }
}

/** Only a chunked response can have trailers. Node.js uses chunks when the length is unknown. */
function mayHaveTrailers(request: IncomingMessage, raw: RawHeaders, status: number): boolean {
  return (
    request.httpVersionMinor > 0 &&
    request.method !== "HEAD" &&
    status !== 204 &&
    status !== 304 &&
    headerValues(raw, "content-length").length === 0
  );
}
