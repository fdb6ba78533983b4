import { backoffBoundMs } from "@quorate/runtime/internal";
import { type Clock, pause, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { unlessAborted } from "@quorate/runtime/internal";
import { is, type OptionRules } from "@quorate/runtime/options/internal";
import type { Endpoint } from "../endpoint.ts";
import { validate } from "../load-balancer-error.ts";
import type { SnapshotIterator } from "../options.ts";
import { type DnsResolver, systemResolver } from "./dns-resolver.ts";
import { type PollingOptions, type ResolveEndpointsOptions, validated } from "./options.ts";
import { RecordPoller } from "./record-poller.ts";
import { sameSnapshot } from "./snapshot.ts";

/** Each delay varies by up to this fraction, so that clients do not poll at the same moment. */
const JITTER = 0.1;
/** The delay after the first failed poll. */
const RETRY_MS = 1_000;

/** Dependencies of `resolveEndpoints`. */
export interface ResolveEndpointsDependencies {
  /** @default a `Resolver` from `node:dns/promises` */
  readonly resolver?: DnsResolver;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

const DEPENDENCY_RULES: OptionRules<ResolveEndpointsDependencies> = {
  resolver: is.object("a DNS resolver"),
  clock: is.clock("setTimer"),
  random: is.random(),
};

/**
 * Polls DNS and yields lists of endpoints, for use as a balancer's `endpoints`. It yields the first
 * list as soon as records exist, and another whenever they change. Short names are completed with
 * the search domains in /etc/resolv.conf.
 *
 * A failed query, including "no such name", does not remove endpoints: the last records of that
 * type stay in use. The error is passed to `onError` and shown by the balancer's `explain()`.
 *
 * Each iterator polls independently, and only while its consumer is waiting for a value. It stops
 * when `signal` aborts or the consumer leaves the loop.
 *
 * @throws {LoadBalancerError} `invalid-option`.
 */
export function resolveEndpoints(
  options: ResolveEndpointsOptions,
  dependencies?: ResolveEndpointsDependencies,
): AsyncIterable<readonly Endpoint[]> {
  const polling = validated(options);
  const {
    clock = systemClock,
    random = systemRandom,
    resolver = systemResolver(polling.timeoutMs),
  } = validate.options("resolveEndpoints", dependencies, DEPENDENCY_RULES);
  return {
    [Symbol.asyncIterator]: (): SnapshotIterator => {
      // A generator's `return` does not interrupt a pending `next`, so abort that explicitly.
      const returned = new AbortController();
      const signal = AbortSignal.any([
        returned.signal,
        ...(polling.signal ? [polling.signal] : []),
      ]);
      let problem: string | undefined;
      const onPoll: PollListener = (failures, error) => {
        const polls = failures === 1 ? "latest poll" : `latest ${failures} polls`;
        problem = error && `DNS failed in the ${polls}: ${error.message}`;
        if (error) polling.onError(error, failures);
      };
      const poller = new RecordPoller(resolver, polling);
      const generator = snapshots({ ...polling, signal }, poller, onPoll, clock, random);
      return {
        explain: () => problem,
        next: () => generator.next(),
        return: () => {
          returned.abort();
          return generator.return();
        },
      };
    },
  };
}

/** Called after each poll. `failures` is the number of consecutive failed polls. */
type PollListener = (failures: number, error: Error | undefined) => void;

async function* snapshots(
  options: PollingOptions & { readonly signal: AbortSignal },
  poller: RecordPoller,
  onPoll: PollListener,
  clock: Clock,
  random: Random,
): AsyncGenerator<readonly Endpoint[], void, void> {
  const { signal, intervalMs } = options;
  let last: readonly Endpoint[] | undefined;
  let failures = 0;
  while (!signal.aborted) {
    // A poll never rejects.
    const poll = await unlessAborted(signal, poller.poll()).catch(() => undefined);
    if (poll === undefined) return;
    const { snapshot, error } = poll;
    failures = error ? failures + 1 : 0;
    onPoll(failures, error);
    if (snapshot && !(last && sameSnapshot(last, snapshot))) {
      last = snapshot;
      yield last;
    }
    const pauseMs = failures > 0 ? backoffBoundMs(RETRY_MS, failures - 1, intervalMs) : intervalMs;
    await pause(clock, pauseMs * (1 + JITTER * (2 * random.next() - 1)), [signal]);
  }
}
