import type { EventEmitter } from "node:events";
import { systemClock } from "@quorate/runtime";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import { Agent, Dispatcher, errors, getGlobalDispatcher, type Pool } from "undici";
import type { BalancerMetrics } from "../balancer-metrics.ts";
import type { Endpoint } from "../endpoint.ts";
import { endpointOrigin } from "../endpoint-origin.ts";
import type { LoadBalancer } from "../load-balancer.ts";
import { LoadBalancerError, validate } from "../load-balancer-error.ts";
import type { AttemptHandler } from "./attempt-handler.ts";
import type { Balancing, PendingWork } from "./balanced-request.ts";
import { type CallerHandler, checkHandler, rejectRequest } from "./caller-handler.ts";
import { checkPoolOptions, EndpointPool } from "./endpoint-pool.ts";
import { withOwnFormData } from "./form-data.ts";
import {
  BALANCE_RULES,
  type BalanceDependencies,
  type BalanceOptions,
  BALANCER,
  DEPENDENCY_RULES,
  withDefaults,
} from "./options.ts";
import { routeRequest } from "./route-request.ts";

/** Options for `createBalancedDispatcher`. */
export interface BalancedDispatcherOptions extends BalanceOptions {
  /** Options for each endpoint's undici `Pool`: connections, timeouts, TLS and `allowH2`. */
  readonly pool?: Pool.Options;
  /**
   * Dispatcher for requests to other hosts, such as the target of a redirect. `pool` does not apply
   * to them. Closing the balanced dispatcher does not close this one.
   *
   * @default the process's global dispatcher if it is a proxy agent, as with
   * `NODE_USE_ENV_PROXY`; otherwise an `Agent` that uses HTTP/1.1, closed with this dispatcher
   */
  readonly external?: Pick<Dispatcher, "dispatch">;
}

/** An undici dispatcher that sends each request to an endpoint of a load balancer. */
export interface BalancedDispatcher extends Dispatcher {
  /** True once `close`, `stop` or `destroy` has been called. */
  readonly closed?: boolean;
  /** True once `destroy` has been called, or `close` or `stop` has finished. */
  readonly destroyed?: boolean;
  /**
   * Rejects new requests with `stopped` and waits for those in flight, including their retries.
   * Requests still running after `timeoutMs` (default 10,000) are aborted. `close()` does the same
   * without a timeout. Neither stops the balancer, or closes an upgraded connection such as a
   * WebSocket, which belongs to the caller.
   */
  stop(options?: { readonly timeoutMs?: number }): Promise<void>;
  /** Same as `stop()`. */
  [Symbol.asyncDispose](): Promise<void>;
  /** Returns the metrics of the balancer, which include its other users. */
  metrics(): BalancerMetrics;
}

const DEFAULT_STOP_TIMEOUT_MS = 10_000;

const POOL_EVENTS = ["connect", "disconnect", "connectionError", "drain"] as const;

const RULES: OptionRules<BalancedDispatcherOptions> = {
  ...BALANCE_RULES,
  pool: is.object(),
  external: is.object("an undici Dispatcher", ["dispatch"]),
};

/**
 * Creates a dispatcher for Node's `fetch`, undici's `fetch` and all other undici methods.
 *
 * For a request to one of the `origins`, the balancer chooses the endpoint, and the Host header is
 * the endpoint's unless the request sets one. A request or redirect to another host goes to that
 * host. Each endpoint gets a `Pool` on its first request, which is closed once the endpoint has
 * been removed and its last request has finished.
 *
 * @throws {LoadBalancerError} `invalid-option`.
 */
export function createBalancedDispatcher(
  balancer: LoadBalancer,
  options?: BalancedDispatcherOptions,
  dependencies?: BalanceDependencies,
): BalancedDispatcher {
  validate.argument("balancer", balancer, BALANCER);
  return new PooledDispatcher(
    balancer,
    ...validate.withDependencies(
      "createBalancedDispatcher",
      options,
      RULES,
      dependencies,
      DEPENDENCY_RULES,
    ),
  );
}

class PooledDispatcher extends Dispatcher implements BalancedDispatcher {
  /** undici's `WebSocket` and `EventSource` read their size limits from these two. */
  readonly webSocketOptions: unknown;
  readonly eventSourceOptions: unknown;
  readonly #balancing: Balancing;
  readonly #options: BalancedDispatcherOptions;
  /** Pools that accept new requests, by endpoint ID. */
  readonly #pools = new Map<string, EndpointPool>();
  /** Closing pools, and requests that have had to wait outside a pool. */
  readonly #pending = new Set<PendingWork>();
  readonly #unsubscribe: () => void;
  readonly #proxy = processProxy();
  #defaultExternal: Agent | undefined;
  #closed = false;
  #destroyed = false;

  constructor(
    balancer: LoadBalancer,
    options: BalancedDispatcherOptions,
    { clock = systemClock }: BalanceDependencies,
  ) {
    super();
    if (options.pool) checkPoolOptions(options.pool);
    this.webSocketOptions = Reflect.get(options.pool ?? {}, "webSocket");
    this.eventSourceOptions = Reflect.get(options.pool ?? {}, "eventSource");
    this.#options = options;
    this.#balancing = {
      balancer,
      clock,
      settings: withDefaults(options),
      send: (request, attempt) => this.#send(request, attempt),
      sendExternal: (request, handler) => this.#sendExternal(request, handler),
      track: (work) => this.#track(work),
      isDestroyed: () => this.#destroyed,
    };
    this.#unsubscribe = balancer.onChange(({ type, endpoint }) => {
      if (type === "removed") this.#retire(endpoint.id);
    });
    // `compose` returns a Proxy, and a method called on a Proxy cannot read private fields.
    this.close = this.close.bind(this);
    this.destroy = this.destroy.bind(this);
    this.stop = this.stop.bind(this);
    this.metrics = this.metrics.bind(this);
  }

  get closed(): boolean {
    return this.#closed;
  }

  get destroyed(): boolean {
    return this.#destroyed;
  }

  metrics(): BalancerMetrics {
    return this.#balancing.balancer.metrics();
  }

  override dispatch(
    options: Dispatcher.DispatchOptions,
    handler: Dispatcher.DispatchHandler,
  ): boolean {
    checkHandler(handler);
    if (!this.#closed) return routeRequest(this.#balancing, options, handler);
    rejectRequest(handler, new LoadBalancerError("stopped", "the dispatcher was closed"));
    return false;
  }

  /** Waits for requests in flight. New requests fail with `stopped`. */
  override close(): Promise<void>;
  override close(callback: () => void): void;
  override close(callback?: () => void): Promise<void> | void {
    return promiseOrCallback(this.#drain(), callback);
  }

  /** Fails all requests in flight with `error`, even if `close` is already waiting for them. */
  override destroy(): Promise<void>;
  override destroy(error: Error | null): Promise<void>;
  override destroy(callback: () => void): void;
  override destroy(error: Error | null, callback: () => void): void;
  override destroy(
    error?: Error | null | (() => void),
    callback?: () => void,
  ): Promise<void> | void {
    if (typeof error === "function") return this.destroy(null, error);
    this.#destroyed = true;
    const drained = this.#drain();
    for (const work of this.#pending) work.abort(error ?? new errors.ClientDestroyedError());
    return promiseOrCallback(drained, callback);
  }

  async stop(options?: { readonly timeoutMs?: number }): Promise<void> {
    const { timeoutMs = DEFAULT_STOP_TIMEOUT_MS } = validate.options("stop", options, {
      timeoutMs: is.number({ min: 0 }),
    });
    const timer = this.#balancing.clock.setTimer(timeoutMs, () => {
      const message = `stop() cut this request after ${timeoutMs} ms; its timeoutMs can extend the wait`;
      void this.destroy(new errors.ClientDestroyedError(message));
    });
    await this.#drain();
    timer.cancel();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #drain(): Promise<void> {
    this.#closed = true;
    this.#unsubscribe();
    for (const id of this.#pools.keys()) this.#retire(id);
    if (this.#defaultExternal) this.#close(this.#defaultExternal);
    this.#defaultExternal = undefined;
    // A retry can add work while this waits.
    for (const work of this.#pending) await work.finished;
    this.#destroyed = true;
  }

  #send(request: Dispatcher.DispatchOptions, attempt: AttemptHandler): boolean {
    const { endpoint } = attempt.pick;
    let pool: EndpointPool;
    try {
      if (this.#destroyed) throw new errors.ClientDestroyedError();
      pool = this.#poolOf(endpoint);
    } catch (error) {
      attempt.fail(error as Error);
      return false;
    }
    const hasCapacity = pool.send(request, attempt);
    // A request that started before `close` can still be retried, which opens a new pool.
    if (this.#closed) this.#retire(endpoint.id);
    return hasCapacity;
  }

  #sendExternal(request: Dispatcher.DispatchOptions, handler: CallerHandler): boolean {
    const { external } = this.#options;
    if (external) return external.dispatch(request, handler);
    const proxy = this.#proxy?.closed || this.#proxy?.destroyed ? undefined : this.#proxy;
    const dispatcher = proxy ?? (this.#defaultExternal ??= new Agent({ allowH2: false }));
    return dispatcher.dispatch(withOwnFormData(request), handler);
  }

  #poolOf(endpoint: Endpoint): EndpointPool {
    const origin = endpointOrigin(endpoint);
    const existing = this.#pools.get(endpoint.id);
    if (existing?.origin === origin) return existing;
    this.#retire(endpoint.id);
    const created = new EndpointPool(origin, this.#options.pool ?? {});
    for (const event of POOL_EVENTS) {
      (created.pool as EventEmitter).on(
        event,
        (url: URL, targets: readonly Dispatcher[], ...rest: unknown[]) =>
          (this as EventEmitter).emit(event, url, [this, ...targets], ...rest),
      );
    }
    this.#pools.set(endpoint.id, created);
    return created;
  }

  /** Closes an endpoint's pool once its requests finish. Later requests get a new pool. */
  #retire(id: string): void {
    const existing = this.#pools.get(id);
    this.#pools.delete(id);
    if (existing) this.#close(existing.pool);
  }

  #close(dispatcher: Dispatcher): void {
    const { promise: finished, resolve } = Promise.withResolvers<void>();
    dispatcher.close().then(resolve, resolve);
    // `abort` resolves this too: a Pool with queued requests never finishes closing once destroyed.
    const abort = (error: Error): void => void dispatcher.destroy(error).then(resolve, resolve);
    this.#track({ finished, abort });
  }

  #track(work: PendingWork): void {
    this.#pending.add(work);
    void work.finished.then(() => this.#pending.delete(work));
  }
}

/** The latest global dispatcher that was not a balanced one. */
let processDispatcher: Dispatcher | undefined;

/**
 * Returns the proxy agent that the process has chosen for its requests. Other dispatchers are not
 * used, because one such as a `RetryAgent` may wrap a balanced dispatcher that is being replaced.
 */
function processProxy(): (Dispatcher & { closed?: boolean; destroyed?: boolean }) | undefined {
  const current = getGlobalDispatcher();
  if (!(current instanceof PooledDispatcher)) processDispatcher = current;
  // The agent may belong to Node's copy of undici, so `instanceof` would miss it.
  return processDispatcher?.constructor.name.endsWith("ProxyAgent") ? processDispatcher : undefined;
}

function promiseOrCallback(
  done: Promise<void>,
  callback: ((error: null, data: null) => void) | undefined,
): Promise<void> | void {
  if (!callback) return done;
  void done.then(() => callback(null, null));
}
