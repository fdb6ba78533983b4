import { AsyncResource } from "node:async_hooks";
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Clock } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import type { Dispatcher } from "undici";
import type { LoadBalancer } from "../load-balancer.ts";
import { LoadBalancerError } from "../load-balancer-error.ts";
import type { PickContext } from "../pick.ts";
import { synchronous } from "../synchronous.ts";
import { createBalancedDispatcher } from "../undici/index.ts";
import { withReplaceableTraceHeaders } from "../undici/trace-headers.ts";
import { checkContext } from "../validation.ts";
import {
  ambiguityError,
  ambiguityOf,
  clientTarget,
  encodedSlashError,
  hasEncodedSlash,
  hasOnlyListeners,
  normalizeTarget,
  redirect,
  rejectDotSegments,
} from "./ambiguous-path.ts";
import { type DrainedServer, waitForClients } from "./drain-server.ts";
import { endAfterUpload, RefusedRequest, sendError } from "./error-response.ts";
import { Exchange, type ExchangeContext } from "./exchange.ts";
import { type RequestParts, runRequestHook } from "./hooks.ts";
import type { ProxySettings } from "./options.ts";
import { requestBody } from "./request-body.ts";
import {
  type ClientHead,
  nominatedHeader,
  parseClientHead,
  upstreamHeaders,
} from "./request-headers.ts";
import { isAddressedToProxy, requestTarget } from "./request-target.ts";
import { CookieAffinity, headerAffinity } from "./session-affinity.ts";
import { chooseProtocol, upgradeOffer } from "./upgrade.ts";

/** Requests that may wait on one connection behind the current one. Further requests get 503. */
const MAX_PIPELINED_REQUESTS = 128;

type DispatchOptions = Dispatcher.DispatchOptions & {
  readonly pickContext: PickContext | undefined;
};

/** Builds and dispatches upstream requests, and tracks them so that `close` can drain them. */
export class Forwarder {
  readonly #settings: ProxySettings;
  readonly #context: ExchangeContext;
  readonly #dispatcher: Dispatcher;
  /** An array with swap removal, which costs less per request than a `Set`. */
  readonly #inFlight: Exchange[] = [];
  /** Number of pipelined requests that are waiting, by client socket. */
  readonly #pipelined = new WeakMap<object, number>();
  readonly #listeners: readonly unknown[];
  /** Ends the wait of `#close` when no exchange is left in flight. */
  #onDrained: (() => void) | undefined;
  /** Resolves once every server that was passed to `drain` is empty or out of time. */
  #draining: Promise<unknown> | undefined;
  /**
   * The connections that outlasted the drains of their servers. If there are any, the requests in
   * flight have already had their time, so `#close` does not wait for them again.
   */
  #lateConnections = 0;
  #closing: Promise<void> | undefined;

  /** @param listeners The functions through which a server can call this proxy directly. */
  constructor(
    balancer: LoadBalancer,
    settings: ProxySettings,
    clock: Clock,
    listeners: readonly unknown[],
  ) {
    const { isFailure, waits, pool, affinity } = settings;
    const { attemptTimeoutMs, maxRetryBodyBytes } = settings;
    this.#settings = settings;
    this.#listeners = listeners;
    this.#dispatcher = createBalancedDispatcher(
      balancer,
      {
        ...(isFailure && { isFailure: failingWith500(isFailure) }),
        ...(waits !== undefined && { waits }),
        ...(attemptTimeoutMs !== undefined && { attemptTimeoutMs }),
        ...(maxRetryBodyBytes !== undefined && { maxRetryBodyBytes }),
        context: (request) => (request as DispatchOptions).pickContext,
        pool: {
          ...pool,
          connectTimeout: settings.connectTimeoutMs,
          // undici accepts only integers for these two.
          headersTimeout: Math.ceil(settings.headersTimeoutMs),
          bodyTimeout: Math.ceil(settings.idleTimeoutMs),
          maxHeaderSize: settings.maxResponseHeaderBytes,
        },
      },
      { clock },
    );
    const cookies =
      affinity && "cookie" in affinity
        ? new CookieAffinity(balancer, affinity.cookie, affinity.attributes)
        : undefined;
    const onFinished = (exchange: Exchange): void => {
      const last = this.#inFlight.pop();
      if (last && last !== exchange) {
        last.index = exchange.index;
        this.#inFlight[last.index] = last;
      }
      if (this.#inFlight.length === 0) this.#onDrained?.();
    };
    this.#context = { settings, clock, cookies, onFinished };
  }

  /**
   * Forwards a request, or responds with an error. Never throws.
   *
   * @param sendsContinue Whether the client is still waiting for 100 Continue.
   */
  forward(request: IncomingMessage, response: ServerResponse, sendsContinue: boolean): void {
    // The client may have disconnected, or a middleware responded, before the proxy was called.
    if (request.socket.destroyed || response.destroyed || response.writableEnded) return;
    if (this.#draining ?? this.#closing) response.shouldKeepAlive = false;
    try {
      if (this.#closing) {
        this.#reject(request, response, 503, new LoadBalancerError("stopped", "proxy is closed"));
      } else if (response.socket === null) {
        this.#forwardInOrder(request, response, sendsContinue);
      } else {
        this.#dispatch(request, response, sendsContinue);
      }
    } catch (cause) {
      const error =
        cause instanceof Error ? cause : new Error("a proxy callback threw a non-error", { cause });
      this.#reject(request, response, error instanceof RefusedRequest ? error.status : 500, error);
    }
  }

  close(): Promise<void> {
    return (this.#closing ??= this.#close());
  }

  /**
   * Stops a server and waits for its clients to leave. Several servers can share the proxy, so it
   * closes only after all of their drains. The connections that remain are then cut.
   */
  async drain(server: DrainedServer): Promise<void> {
    for (const exchange of this.#inFlight) exchange.disableKeepAlive();
    const drained = waitForClients(
      server,
      this.#context.clock,
      this.#settings.drainTimeoutMs,
      () => {
        for (const exchange of this.#inFlight.filter((one) => one.isEndless)) exchange.terminate();
      },
    );
    const counted = drained.then((count) => (this.#lateConnections += count));
    this.#draining = Promise.all([this.#draining, counted]);
    await counted;
    // Calls of `drain` during that wait have added their servers to `#draining`.
    await this.#draining;
    await this.close();
    server.closeAllConnections();
  }

  async #close(): Promise<void> {
    const { drainTimeoutMs } = this.#settings;
    const lateConnections = this.#lateConnections;
    if (this.#inFlight.length > 0 && lateConnections === 0) {
      for (const exchange of this.#inFlight) exchange.disableKeepAlive();
      await new Promise<void>((resolve) => {
        const timer = this.#context.clock.setTimer(drainTimeoutMs, resolve);
        this.#onDrained = () => {
          timer.cancel();
          resolve();
        };
      });
    }
    // Tunnels and event streams never finish on their own, so cutting them causes no warning.
    const requests = this.#inFlight.filter((exchange) => !exchange.isEndless).length;
    if (drainTimeoutMs > 0 && (requests > 0 || lateConnections > 0)) {
      const connections = lateConnections > 0 ? `, open connections: ${lateConnections}` : "";
      emitWarning(
        "QUORATE_DRAIN_INCOMPLETE",
        `the proxy cut unfinished work (proxied requests: ${requests}${connections}); ` +
          `drainTimeoutMs, which is ${drainTimeoutMs}, can extend the wait`,
      );
    }
    for (const exchange of this.#inFlight.slice()) exchange.terminate();
    this.#context.cookies?.close();
    await this.#dispatcher.destroy();
  }

  /**
   * Holds a pipelined request, whose response has no socket until the earlier ones are sent. This
   * preserves the order of unsafe requests (RFC 9112 §9.3.2). It also prevents a leak: Node.js does
   * not emit `close` on a queued response when the client disconnects.
   */
  #forwardInOrder(
    request: IncomingMessage,
    response: ServerResponse,
    sendsContinue: boolean,
  ): void {
    const { socket } = request;
    const waiting = this.#pipelined.get(socket) ?? 0;
    if (waiting >= MAX_PIPELINED_REQUESTS) {
      throw new RefusedRequest(503, `more than ${MAX_PIPELINED_REQUESTS} pipelined requests`);
    }
    this.#pipelined.set(socket, waiting + 1);
    const proceed = AsyncResource.bind(() => {
      this.#pipelined.set(socket, (this.#pipelined.get(socket) ?? 1) - 1);
      this.forward(request, response, sendsContinue);
    });
    // Node.js emits `socket` before it has finished assigning it.
    response.once("socket", () => process.nextTick(proceed));
  }

  #dispatch(request: IncomingMessage, response: ServerResponse, sendsContinue: boolean): void {
    const settings = this.#settings;
    const head = parseClientHead(request);
    const offer = upgradeOffer(request);
    // Only a bare `upgrade` listener passes one on. Reading its socket discards the body.
    if (offer && head.hasBody) throw new RefusedRequest(400, "an upgrade must not have a body");
    if (isAddressedToProxy(request)) {
      response.writeHead(204);
      endAfterUpload(request, response);
      return;
    }
    const { url = "/" } = request;
    const location = this.#checkPath(request);
    if (location !== undefined) return redirect(request, response, location);
    this.#checkHeaders(request, head);
    let parts: RequestParts = {
      path: requestTarget(request, settings.rewritePath),
      headers: upstreamHeaders(request, head, settings),
    };
    if (settings.rewriteRequest) parts = runRequestHook(settings.rewriteRequest, parts, request);
    // A rewrite can create a dot segment from the client's input.
    if (!settings.allowDotSegments && parts.path !== url) rejectDotSegments(parts.path);
    const onStart = sendsContinue ? () => response.writeContinue() : undefined;
    const body = parts.body ?? requestBody(request, head, settings.maxRequestBodyBytes, onStart);
    const length = parts.body ? parts.body.byteLength : head.contentLength;
    if (length !== undefined) parts.headers.push("content-length", String(length));
    const protocol = offer && chooseProtocol(request, settings.upgrades);
    const stickyId = this.#context.cookies?.endpointId(request);
    const options: DispatchOptions = {
      path: parts.path,
      method: request.method ?? "GET",
      headers: withReplaceableTraceHeaders(parts.headers),
      body,
      pickContext: this.#pickContext(request, stickyId),
      ...(protocol !== undefined && { upgrade: protocol }),
      ...(settings.isIdempotent && {
        idempotent: synchronous("isIdempotent", settings.isIdempotent(request)),
      }),
    };
    const exchange = new Exchange(request, response, this.#context, {
      acceptsTrailers: head.acceptsTrailers,
      stickyId,
      upgrade: protocol === undefined ? undefined : offer,
    });
    exchange.index = this.#inFlight.push(exchange) - 1;
    this.#dispatcher.dispatch(options, exchange);
  }

  /**
   * Checks for a path that an endpoint may normalize to another one, such as `//admin` or
   * `/%61dmin`. If it could bypass a guard, returns the normalized location to redirect to.
   *
   * @throws {RefusedRequest} 400 if the options reject the path, or it cannot be redirected.
   */
  #checkPath(request: IncomingMessage): string | undefined {
    const { allowDotSegments, ambiguousPaths, encodedSlashes } = this.#settings;
    const { url = "/" } = request;
    // It differs from `url` if Express has removed a mount path.
    const target = clientTarget(request);
    if (!allowDotSegments) {
      rejectDotSegments(url);
      if (target !== url) rejectDotSegments(target);
    }
    if (encodedSlashes !== "forward" && hasEncodedSlash(target)) {
      if (encodedSlashes === "reject" || this.#mayGuardPaths(request)) throw encodedSlashError();
    }
    const ambiguity = ambiguityOf(target);
    if (ambiguity === undefined) return undefined;
    if (ambiguousPaths === "reject") throw ambiguityError(ambiguity);
    if (!this.#mayGuardPaths(request)) return undefined;
    const location = normalizeTarget(target);
    if (location === undefined) throw ambiguityError(ambiguity);
    return location;
  }

  /**
   * Checks that the endpoint receives the headers that a guard has seen.
   *
   * @throws {RefusedRequest} 400 if the request would lose a header or change its host.
   */
  #checkHeaders(request: IncomingMessage, head: ClientHead): void {
    const { connectionHeaders } = this.#settings;
    const name = connectionHeaders === "remove" ? undefined : nominatedHeader(request, head);
    if (name !== undefined && this.#mayBeGuarded(request)) {
      const remedy = 'the proxy removes such headers only with connectionHeaders: "remove"';
      throw new RefusedRequest(400, `Connection lists the header ${name}; ${remedy}`);
    }
    if (head.hasOtherHost && this.#mayBeGuarded(request)) {
      throw new RefusedRequest(400, "the Host header differs from the host in the request target");
    }
  }

  /**
   * Whether the gateway may have a guard: a route or access check that precedes the proxy. A
   * rewrite hook or any other listener of the server may be one.
   */
  #mayBeGuarded(request: IncomingMessage): boolean {
    const { rewritePath, rewriteRequest } = this.#settings;
    return Boolean(rewritePath ?? rewriteRequest) || !hasOnlyListeners(request, this.#listeners);
  }

  /** Whether a guard may depend on the path, which two of the options rule out. */
  #mayGuardPaths(request: IncomingMessage): boolean {
    const { allowDotSegments, ambiguousPaths } = this.#settings;
    return !allowDotSegments && ambiguousPaths !== "forward" && this.#mayBeGuarded(request);
  }

  #pickContext(request: IncomingMessage, stickyId: string | undefined): PickContext | undefined {
    const { context, affinity } = this.#settings;
    const given = synchronous("context", context?.(request));
    checkContext(given);
    if (!affinity) return given;
    if ("header" in affinity) return { ...headerAffinity(affinity.header, request), ...given };
    return stickyId === undefined ? given : { ...given, affinity: stickyId };
  }

  #reject(request: IncomingMessage, response: ServerResponse, status: number, error: Error): void {
    sendError(request, response, status, error);
    this.#settings.onError?.(error, request, status);
  }
}

/** An error of the application's callback must not look like one of the endpoint, which is 502. */
function failingWith500(isFailure: (status: number) => boolean): (status: number) => boolean {
  return (status) => {
    try {
      return synchronous("isFailure", isFailure(status));
    } catch (cause) {
      throw new RefusedRequest(500, "the isFailure callback failed", { cause });
    }
  };
}
