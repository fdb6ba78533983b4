/**
 * Serves a queue to Kafka clients, over Kafka's wire protocol.
 *
 * @packageDocumentation
 */
import { is, type OptionRules, required, secret } from "@quorate/runtime/options/internal";
import {
  ADDRESS,
  isLoopback,
  toListenAddress,
  toTcpAddress,
} from "@quorate/transport/tcp/internal";
import type { NetworkAddress, TcpAddress } from "@quorate/transport/tcp";
import { once } from "node:events";
import { type AddressInfo, createServer, isIPv6, type Socket } from "node:net";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";
import { SETTINGS_RULES } from "../client/queue-client.ts";
import type { TopicSettings } from "../core/state.ts";
import { requireSettings } from "../core/topics.ts";
import { MessageQueue } from "../message-queue.ts";
import { QueueError, validate } from "../queue-error.ts";
import { MAX_SESSION_MS } from "./config-handlers.ts";
import { Connection } from "./connection.ts";
import type { Listener } from "./handlers.ts";
import { watchLiveness } from "./liveness.ts";
import { Users } from "./sasl.ts";

/** `"host:port"`, or an object whose port defaults to the one on which the server listens. */
type AdvertisedAddress = string | { readonly host: string; readonly port?: number };

/**
 * Options for `serveKafka`.
 *
 * @typeParam Address The form of `advertise`.
 */
export interface KafkaOptions<Address extends AdvertisedAddress = AdvertisedAddress> {
  /** `host` and `port` as one address. Ignored if either of them is set. */
  readonly listen?: NetworkAddress;
  /** The port to listen on; 0 picks a free one. @default 9_092 */
  readonly port?: number;
  /** Any address but loopback requires `tls` and `users`, or `insecure`. @default "127.0.0.1" */
  readonly host?: string;
  /** The address that clients use to reach this node. @default `host` and `port` */
  readonly advertise?: Address;
  /** Server options of `node:tls`, with at least a certificate and its key. */
  readonly tls?: TlsOptions;
  /** Passwords by user name, for SASL PLAIN and SCRAM. Every user may do everything. */
  readonly users?: Readonly<Record<string, string>>;
  /** Allows a public `host` without TLS or authentication. @default false */
  readonly insecure?: boolean;
  /** Whether a metadata request for an unknown topic creates it. @default true */
  readonly autoCreateTopics?: boolean;
  /** Default settings for the topics that Kafka clients create. */
  readonly topicDefaults?: TopicSettings;
  /** The shortest session timeout that a classic consumer may request. @default 500 */
  readonly minSessionTimeoutMs?: number;
  /** Called with the reason when the server closes a connection, which the client never learns. */
  readonly onClientError?: (error: Error) => void;
}

export interface KafkaServer extends AsyncDisposable {
  /** `host:port`, for a client's list of brokers. */
  readonly address: string;
  readonly port: number;
  /**
   * Stops listening and closes all connections; clients retry their pending requests elsewhere.
   * Closing the queue also stops the server.
   */
  stop(): Promise<void>;
  /** Same as `stop`. */
  close(): Promise<void>;
}

/** Further connections are closed immediately. */
const MAX_CONNECTIONS = 10_000;

const ADVERTISE_FIELDS = is.options<{ host: string; port?: number }>({
  host: required(is.nonEmptyString),
  port: is.integer({ min: 1, max: 65_535 }),
});
const OPTION_RULES: OptionRules<KafkaOptions> = {
  listen: ADDRESS,
  port: is.integer({ min: 0, max: 65_535 }),
  host: is.string,
  advertise: ADDRESS,
  tls: secret(is.either(is.object("TLS options"), is.oneOf(false, null))),
  users: secret(is.either(is.object("passwords by user name"), is.oneOf(false, null))),
  insecure: is.boolean,
  autoCreateTopics: is.boolean,
  topicDefaults: is.options(SETTINGS_RULES),
  minSessionTimeoutMs: is.integer({ min: 1, max: MAX_SESSION_MS }),
  onClientError: is.function,
};

/**
 * Serves a queue to Kafka clients. Clients are directed to the leader, so call it on every node.
 *
 * @throws {QueueError} `invalid-option`, `closed`; also the errors of `listen`, such as `EADDRINUSE`.
 */
export async function serveKafka(
  queue: MessageQueue,
  given: KafkaOptions = {},
): Promise<KafkaServer> {
  validate.argument("queue", queue, is.object("the result of createMessageQueue", ["onFailure"]));
  const options = validate.options("serveKafka", given, OPTION_RULES);
  const { host, port: requestedPort } = toListenAddress(validate, options, 9_092);
  const advertise = advertisedAddress(options);
  const {
    tls,
    autoCreateTopics = true,
    topicDefaults = {},
    minSessionTimeoutMs = 500,
    onClientError = () => {},
  } = options;
  requireSafe(host, advertise?.host ?? host, options);
  requireSettings(topicDefaults);
  const { broker, link } = MessageQueue.partsOf(queue);
  const users = options.users ? new Users(options.users) : undefined;
  const socketOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 };
  const server = tls ? createTlsServer({ ...socketOptions, ...tls }) : createServer(socketOptions);
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(requestedPort, host), "listening");
  if (link.closed.aborted) {
    server.close();
    throw new QueueError("closed", "cannot serve a queue that is closed");
  }
  const { port } = server.address() as AddressInfo;
  const address = { host: advertise?.host ?? host, port: advertise?.port ?? port };

  const stopping = new AbortController();
  const listener: Listener = {
    broker,
    address,
    isDown: watchLiveness(broker, link, stopping.signal),
    autoCreateTopics,
    topicDefaults,
    minSessionTimeoutMs,
    pendingMemberIds: new Set(),
    transacting: new Map(),
  };
  const sockets = new Set<Socket>();
  let number = 0;
  server.on("error", onClientError).on("tlsClientError", onClientError);
  server.on("connection", (socket: Socket) =>
    sockets.add(socket.on("close", () => sockets.delete(socket))),
  );
  server.on(tls ? "secureConnection" : "connection", (socket: Socket) =>
    new Connection(socket, { listener, number: ++number, users, onClientError }).serve(),
  );
  const disconnectAll = (): void => sockets.forEach((socket) => socket.destroy());
  // Requests still in flight must not take effect if this node becomes the leader again.
  let led = broker.leads;
  const unsubscribe = broker.raft.onLeader(() => {
    if (led) disconnectAll();
    led = broker.leads;
  });

  const closed = new Promise((resolve) => server.on("close", resolve));
  const untilStopped = { timeoutMs: Infinity, signal: stopping.signal };
  // The call is retried until it succeeds, and fails only when the server stops.
  link.call("advertise", { node: broker.nodeId, ...address }, untilStopped).catch(() => {});
  const stop = async (): Promise<void> => {
    stopping.abort();
    unsubscribe();
    server.close();
    disconnectAll();
    await closed;
  };
  link.closed.addEventListener("abort", () => void stop(), { signal: stopping.signal });
  const name = isIPv6(address.host) ? `[${address.host}]` : address.host;
  return {
    address: `${name}:${address.port}`,
    port,
    stop,
    close: stop,
    [Symbol.asyncDispose]: stop,
  };
}

function advertisedAddress({ advertise }: KafkaOptions): Partial<TcpAddress> | undefined {
  if (typeof advertise === "string")
    return toTcpAddress(validate, "advertise", advertise, "connect");
  if (advertise) validate.argument("advertise", advertise, ADVERTISE_FIELDS);
  return advertise;
}

function requireSafe(
  host: string,
  advertisedHost: string,
  { tls, users, insecure }: KafkaOptions,
): void {
  if (!isLoopback(host) && !(tls && users) && !insecure) {
    throw new QueueError(
      "invalid-option",
      `listening on ${host} requires \`tls\` and \`users\`, or \`insecure: true\``,
    );
  }
  if (["0.0.0.0", "::", ""].includes(advertisedHost)) {
    throw new QueueError(
      "invalid-option",
      `cannot advertise the wildcard address ${JSON.stringify(advertisedHost)}; set \`advertise.host\` to an address that clients can reach`,
    );
  }
  if (Array.isArray(users) || users instanceof Map)
    throw new QueueError("invalid-option", "users must be an object of passwords by user name");
  for (const [name, password] of Object.entries(users ?? {})) {
    if (typeof password !== "string" || password === "")
      throw new QueueError(
        "invalid-option",
        `the password of the user ${JSON.stringify(name)} must be a non-empty string`,
      );
  }
}
