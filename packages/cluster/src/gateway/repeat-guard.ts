/** Keeps a request that crashes or freezes its instance from doing so to all of them. */
import {
  type Endpoint,
  type LoadBalancer,
  LoadBalancerError,
  type Outcome,
  type Pick as Picked,
} from "@quorate/load-balancer";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { outsideTraces } from "@quorate/runtime/tracing/internal";

export type FailureReason = (Outcome & { readonly kind: "failure" })["reason"];

/** A repeat may have to wait until `later` resolves. */
export type Verdict = "repeat" | "stop" | { readonly later: Promise<void> };

/** The instances that one request may reach. */
const MAX_DELIVERIES = 2;
/** The loss of a machine can reset the connections to several instances. */
const MAX_RESET_DELIVERIES = 3;
/** Long enough for a restart. After the loss of a machine, requests in flight wait this long. */
export const RETURN_WAIT_MS = 5_000;
const CHECK_INTERVAL_MS = 100;

/**
 * Decides whether a request may be repeated. A crash that the request caused looks like any other,
 * so a repeat could take down the last healthy instance too. With `protectsLast`, that instance
 * gets the request only once the failed one is ready again, or after `RETURN_WAIT_MS`.
 */
export class RepeatGuard {
  readonly #balancer: Pick<LoadBalancer, "endpoints">;
  readonly #check: (endpoint: Endpoint) => Promise<void>;
  readonly #clock: Clock;
  /** All requests that one instance failed share their health checks. */
  readonly #returns = new Map<string, Promise<void>>();
  #isChecking = false;
  /** Whether the last healthy instance is protected, at the expense of innocent requests. */
  protectsLast = false;

  /** @param check rejects if an instance is not ready */
  constructor(
    balancer: Pick<LoadBalancer, "endpoints">,
    check: (endpoint: Endpoint) => Promise<void>,
    clock: Clock = systemClock,
  ) {
    this.#balancer = balancer;
    this.#check = check;
    this.#clock = clock;
  }

  /** Follows the balancer's health checks. Without them, no repeat waits. */
  setChecking(isChecking: boolean): void {
    this.#isChecking = isChecking;
  }

  /** @param reached the instances that received the request and failed, ending with this failure */
  decide(reached: readonly string[], reason: FailureReason): Verdict {
    const isReset = reason === "reset";
    if (reached.length >= (isReset ? MAX_RESET_DELIVERIES : MAX_DELIVERIES)) return "stop";
    const others = this.#balancer.endpoints.filter(
      ({ endpoint, state }) => state === "healthy" && !reached.includes(endpoint.id),
    );
    if (others.length === 0) return reached.length === 1 ? "repeat" : "stop";
    if (others.length > 1 || !this.protectsLast) return "repeat";
    // A timeout suggests a frozen instance, which would not return before the client gives up.
    if (reason === "timeout") return "stop";
    return this.#isChecking ? { later: this.#returnOf(reached[0]!) } : "repeat";
  }

  #returnOf(id: string): Promise<void> {
    return this.#returns.getOrInsertComputed(id, () =>
      outsideTraces(() => this.#waitFor(id)).finally(() => this.#returns.delete(id)),
    );
  }

  async #waitFor(id: string): Promise<void> {
    const deadlineMs = this.#clock.now() + RETURN_WAIT_MS;
    while (this.#isChecking && this.#clock.now() < deadlineMs) {
      // A restarted instance may have a new address.
      const current = this.#balancer.endpoints.find(({ endpoint }) => endpoint.id === id);
      const isReady = await (current && this.#check(current.endpoint))?.then(
        () => true,
        () => false,
      );
      if (isReady) return;
      await pause(this.#clock, CHECK_INTERVAL_MS);
    }
  }
}

/** A pick that remembers why it failed. */
class GuardedPick implements Picked {
  readonly endpoint: Endpoint;
  readonly inner: Picked;
  /** The proxy asks for a repeat after a failure status before it calls `done`. */
  reason: FailureReason = "status";

  constructor(inner: Picked) {
    this.endpoint = inner.endpoint;
    this.inner = inner;
  }

  firstByte(queueMs?: number): void {
    this.inner.firstByte?.(queueMs);
  }

  done(outcome: Outcome): void {
    if (outcome.kind === "failure") this.reason = outcome.reason;
    this.inner.done(outcome);
  }
}

/** Returns a view of `balancer` for a proxy, whose repeats also need the consent of `guard`. */
export function guardRepeats(balancer: LoadBalancer, guard: RepeatGuard): LoadBalancer {
  const { attempts } = balancer;
  // The set of a request's tried endpoints identifies the request.
  const reachedBy = new WeakMap<object, readonly string[]>();
  /** The wait that the guard has imposed on a request's next attempt. `acquire` awaits it. */
  const held = new WeakMap<object, Promise<void>>();
  /** The proxy calls `retry` directly after `failover` has returned false. */
  let isStopped = false;
  const overrides: Pick<LoadBalancer, "attempts" | "pick" | "acquire"> = {
    attempts: {
      begin: () => attempts.begin(),
      hedgeDelayMs: () => attempts.hedgeDelayMs(),
      hedge: (number) => attempts.hedge(number),
      hedgeWon: () => attempts.hedgeWon(),
      failover: (failed, tried, number) => {
        const { inner, endpoint, reason } = failed as GuardedPick;
        isStopped = false;
        if (reason !== "connect") {
          const reached = [...(reachedBy.get(tried) ?? []), endpoint.id];
          reachedBy.set(tried, reached);
          const verdict = guard.decide(reached, reason);
          isStopped = verdict === "stop";
          if (typeof verdict === "object") held.set(tried, verdict.later);
        }
        return !isStopped && attempts.failover?.(inner, tried, number) === true;
      },
      retry: (number) => (isStopped ? undefined : attempts.retry(number)),
    },
    pick: (context) => {
      // This makes the proxy call `acquire`, which can wait.
      if (context?.exclude && held.has(context.exclude)) {
        throw new LoadBalancerError("overloaded", "the request waits for an instance to return");
      }
      return new GuardedPick(balancer.pick(context));
    },
    acquire: async (context, options) => {
      const tried = context?.exclude;
      const later = tried && held.get(tried);
      if (tried) held.delete(tried);
      await later;
      return new GuardedPick(await balancer.acquire(context, options));
    },
  };
  return new Proxy(balancer, {
    get: (target, name) => {
      if (Object.hasOwn(overrides, name)) return Reflect.get(overrides, name) as unknown;
      const member: unknown = Reflect.get(target, name);
      return typeof member === "function" ? member.bind(target) : member;
    },
  });
}
