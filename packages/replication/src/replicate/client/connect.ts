import { setMaxListeners } from "node:events";
import { CleanupStack } from "@quorate/runtime/internal";
import { type Clock, pause, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { describeMetrics } from "@quorate/runtime/metrics/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import {
  createClientId,
  createTcpTransport,
  type NetworkAddress,
  type TlsOptions,
} from "@quorate/transport/tcp";
import { randomName } from "../../core/random-id.ts";
import { requireThat } from "../../driver/node-options.ts";
import { canonicalAddresses } from "../../identity/member-address.ts";
import { MemberList } from "../../member/member-list.ts";
import {
  ADDRESSES_RULE,
  DEFAULT_CLUSTER_NAME,
  MEMBER_DEPENDENCY_RULES,
  MEMBER_OPTION_RULES,
} from "../../member/member-options.ts";
import type { MemberTransport } from "../../member/member-transport.ts";
import { ReplicationError, validate } from "../../replication-error.ts";
import { UNUSED_DEFINITION_RULES } from "../definition/definition.ts";
import type { ActionEvent } from "../history/action-history.ts";
import { CLIENT_PREFIX, encode } from "../protocol/client-protocol.ts";
import { type ChangeSource, followChanges } from "../protocol/follow-changes.ts";
import { KEY_BINDERS } from "../protocol/idempotency-key.ts";
import { CALL_METRICS } from "../protocol/pending-calls.ts";
import { requireOutsideAction } from "../state/run-action.ts";
import { SUBSCRIBERS } from "../topics/subscribe.ts";
import { TopicFeed } from "../topics/topic-feed.ts";
import { ChangeFeed } from "./change-feed.ts";
import { ClientCalls } from "./client-calls.ts";
import { NodeLink } from "./node-link.ts";
import { remoteSource } from "./remote-source.ts";
import type { ClientDefinition, ListenerOptions, ReplicatedClient } from "./replicated-client.ts";

/** Options for `connect`. The properties of a definition are accepted too, and have no effect. */
export interface ConnectOptions {
  /** The address of any node, or several. The client discovers the others. */
  readonly nodes: NetworkAddress | readonly NetworkAddress[];
  /** Must match the nodes' `clusterName`. @default "quorate" */
  readonly clusterName?: string | undefined;
  /** Required if the nodes use TLS. Any certificate that their CA signed is accepted. @default none */
  readonly tls?: TlsOptions | undefined;
  /** Time after which `connect`, a call or a query times out, in milliseconds. @default 10_000 */
  readonly timeoutMs?: number | undefined;
}

/** Replacements for the operating system, for tests and simulation. */
export interface ConnectDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
  /** Creates a transport with a unique node ID, which the client starts and stops. @default TCP */
  readonly createTransport?: () => MemberTransport;
}

const RULES: OptionRules<ConnectOptions> = {
  ...UNUSED_DEFINITION_RULES,
  nodes: required(ADDRESSES_RULE),
  clusterName: MEMBER_OPTION_RULES.clusterName,
  tls: MEMBER_OPTION_RULES.tls,
  timeoutMs: is.number({ min: 1, max: 2 ** 31 - 1 }),
};
const DEPENDENCY_RULES: OptionRules<ConnectDependencies> = {
  clock: MEMBER_DEPENDENCY_RULES.clock,
  random: MEMBER_DEPENDENCY_RULES.random,
  createTransport: MEMBER_DEPENDENCY_RULES.createTransport,
};
type ChangeOptions = ListenerOptions & { readonly eachAction?: boolean };
const LISTENER_RULES: OptionRules<ChangeOptions> = {
  eachAction: is.boolean,
  actions: is.arrayOf(is.string),
  onConnection: is.function,
};
/** Time for which `stop` waits for pending calls. */
const DRAIN_MS = 2_000;
/**
 * For `withSignal`: each client's function that binds its calls to a signal. The key is the
 * client's `actions`, so that a shallow copy of the client works too.
 */
const BINDERS = new WeakMap<object, (signal?: AbortSignal) => object>();

/**
 * Connects to nodes of `replicate()`, and resolves once one responds. Calls need `serveClients`.
 *
 * @typeParam D The type of the nodes' definition, such as `typeof booking`.
 * @throws {ReplicationError} `invalid-option`; `unavailable`, with the reason for each node.
 */
export async function connect<D extends ClientDefinition>(
  options: ConnectOptions,
  dependencies?: ConnectDependencies,
): Promise<ReplicatedClient<D>> {
  const [checked, injected] = validate.withDependencies(
    "connect",
    options,
    RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const { nodes, clusterName: clusterId = DEFAULT_CLUSTER_NAME, tls, timeoutMs = 10_000 } = checked;
  const { clock = systemClock, random = systemRandom, createTransport } = injected;
  const seeds = canonicalAddresses("nodes", nodes);
  const background = withBackgroundTimers(clock);
  const transport: MemberTransport =
    createTransport?.() ??
    createTcpTransport(
      { nodeId: createClientId(), clusterId, unref: true, ...(tls && { tls }) },
      { clock: background, random },
    );
  const members = await keepingAlive(clock, async () => {
    try {
      await transport.start();
      return await MemberList.connect(transport, seeds, { clock: background, timeoutMs });
    } catch (error) {
      await transport.stop();
      throw error;
    }
  });
  return createClient({
    transport,
    members,
    timeoutMs,
    clock,
    background,
    random,
  }) as ReplicatedClient<D>;
}

/**
 * Returns the actions and queries of a client, bound to a signal. When it aborts, a call rejects
 * with its reason and is never applied. An action that was already sent rejects with
 * `outcome-unknown` instead, whose `cause` is the reason.
 *
 * @throws {ReplicationError} `invalid-option` if the client is not from `connect` or a test cluster.
 */
export function withSignal<Client extends { readonly actions: object; readonly queries: object }>(
  client: Client,
  signal: AbortSignal | undefined,
): Pick<Client, "actions" | "queries"> {
  if (signal !== undefined) validate.argument("signal", signal, is.abortSignal);
  const bind = BINDERS.get(client?.actions);
  requireThat(bind !== undefined, "client must come from connect() or replicateInMemory()");
  return bind?.(signal) as Client;
}

interface Parts {
  readonly transport: MemberTransport;
  readonly members: MemberList;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly background: Clock;
  readonly random: Random;
}

function createClient({
  transport,
  members,
  timeoutMs,
  clock,
  background,
  random,
}: Parts): ReplicatedClient<ClientDefinition> {
  const stopping = new AbortController();
  // Each query that waits for a retry adds a listener.
  setMaxListeners(0, stopping.signal);
  const link = new NodeLink(members, background, random, stopping.signal);
  const calls = new ClientCalls({
    caller: CLIENT_PREFIX + randomName(random),
    timeoutMs,
    link,
    clock,
  });
  const feed = new ChangeFeed(link, clock);
  const topics = new TopicFeed(remoteSource(link), clock);
  const cleanup = new CleanupStack();
  cleanup.add(() => transport.stop());
  cleanup.add(() => members.stop());
  cleanup.add(() => stopping.abort());
  cleanup.add(() => calls.stop());
  cleanup.add(() => pause(clock, DRAIN_MS, [], calls.drained()));
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    feed.stop();
    topics.stop();
    return (stopped ??= keepingAlive(clock, () => cleanup.run()));
  };
  const stoppedError = (): Error => new ReplicationError("stopped", "the client was stopped");
  const actionsWith = (signal?: AbortSignal, key?: string): object =>
    functionsBy((action, args) => {
      requireOutsideAction(action);
      if (stopped) return Promise.reject(stoppedError());
      return calls.call(action, args, signal, key);
    });
  const callsWith = (signal?: AbortSignal): { actions: object; queries: object } => {
    const actions = actionsWith(signal);
    KEY_BINDERS.set(actions, (key) => actionsWith(signal, key));
    const queries = functionsBy((query, args) =>
      stopped ? Promise.reject(stoppedError()) : calls.query(query, args, signal),
    );
    return { actions, queries };
  };
  const unbound = callsWith();
  BINDERS.set(unbound.actions, callsWith);
  SUBSCRIBERS.set(unbound.actions, (...given) => {
    if (stopped) throw stoppedError();
    return topics.subscribe(...given);
  });
  const changeSource: ChangeSource = {
    send: (after, signal) => link.send(encode({ kind: "feed", after }), Infinity, signal),
    retries: () => link.retries(),
    problem: (last) => (link.explain().length > 0 ? link.problem : last),
    requireRunning() {
      if (stopped) throw stoppedError();
    },
    timeoutMs,
    clock,
  };
  return {
    ...unbound,
    changes: (options) => followChanges(changeSource, options) as never,
    onChange(listener: (event: never) => void, given?: ChangeOptions) {
      validate.argument("listener", listener, is.function);
      // A caller such as `map` passes an index as the second argument.
      const options =
        typeof given === "object" ? validate.options("onChange", given, LISTENER_RULES) : {};
      if (stopped) throw stoppedError();
      const notify = listener as (event: object) => void;
      const summarize = ({ index, ...event }: ActionEvent): void => {
        if (event.kind === "gap") notify({ index, actions: [] });
        else if (event.hasChanged) notify({ index, actions: [event.action] });
      };
      return feed.subscribe(options.eachAction ? notify : summarize, options);
    },
    metrics: () =>
      describeMetrics(calls.metrics(), (writer, metrics) => {
        writer.table("quorate_replicate", CALL_METRICS, {
          ...metrics,
          call: calls.durations.snapshot(),
        });
      }),
    explain: () => [...members.explain(), ...(transport.explain?.() ?? []), ...link.explain()],
    reloadTls(tls) {
      requireThat(
        transport.reloadTls !== undefined,
        "this client's transport does not support TLS",
      );
      transport.reloadTls?.(tls);
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** The client has only the type of the definition, so every name is a function. */
function functionsBy(call: (name: string, args: unknown[]) => Promise<unknown>): object {
  return new Proxy(
    {},
    {
      // `await`, `JSON.stringify` and a conversion to a string must not make a call.
      get: (target, name) =>
        typeof name === "symbol" || name === "then" || name === "toJSON" || name in target
          ? Reflect.get(target, name)
          : (...args: unknown[]) => call(name, args),
    },
  );
}

/** Returns a clock whose timers let the process exit. */
function withBackgroundTimers(clock: Clock): Clock {
  return {
    now: () => clock.now(),
    wallTime: () => clock.wallTime(),
    setTimer(delayMs, fire) {
      const timer = clock.setTimer(delayMs, fire);
      timer.setKeepsAlive?.(false);
      return timer;
    },
  };
}

/**
 * Keeps the process alive during `work`, which the client's sockets and background timers do not.
 */
async function keepingAlive<T>(clock: Clock, work: () => Promise<T>): Promise<T> {
  const timer = clock.setTimer(Infinity, () => {});
  try {
    return await work();
  } finally {
    timer.cancel();
  }
}
