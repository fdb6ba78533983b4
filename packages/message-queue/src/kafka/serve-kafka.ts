/**
 * Kafka's wire protocol in front of a queue.
 *
 * @packageDocumentation
 */
import { once } from "node:events";
import { type AddressInfo, createServer, isIPv6, type Socket } from "node:net";
import { createServer as createTlsServer, type TlsOptions } from "node:tls";
import type { TopicSettings } from "../core/state.ts";
import { requireSettings } from "../core/topics.ts";
import { MessageQueue } from "../message-queue.ts";
import { QueueError, requireInteger } from "../queue-error.ts";
import { Connection } from "./connection.ts";
import type { Listener } from "./handlers.ts";
import { Users } from "./sasl.ts";

export interface KafkaOptions {
  /** 0 takes any free one. @default 9_092 */
  readonly port?: number;
  /** Beyond loopback it needs `tls` and `users`, or `insecure`. @default "127.0.0.1" */
  readonly host?: string;
  /** Where clients are told to find this node. @default where it listens */
  readonly advertise?: { readonly host: string; readonly port?: number };
  /** As of `node:tls`: `cert` and `key` at least. */
  readonly tls?: TlsOptions;
  /** Passwords by name, for SASL by PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512. Each user may do everything. */
  readonly users?: Readonly<Record<string, string>>;
  /** Whoever reaches the port may read and delete all messages. @default false */
  readonly insecure?: boolean;
  /** Whether a topic is made for a client that asks for it, as Kafka does. @default true */
  readonly autoCreateTopics?: boolean;
  /** Of topics whose clients say nothing else. */
  readonly topicDefaults?: TopicSettings;
  /** Told why a connection was closed: its client cannot be. */
  readonly onRefusal?: (error: Error) => void;
}

export interface KafkaServer extends AsyncDisposable {
  /** `host:port`, for a client's list of brokers. */
  readonly address: string;
  readonly port: number;
  /** Ends all connections. To close the queue does so, too. */
  close(): Promise<void>;
}

const MAX_CONNECTIONS = 10_000;

/** @internal */
export function isLoopback(host: string): boolean {
  return /^(localhost|127(\.\d+){3}|::1)$/.test(host);
}

/**
 * Lets Kafka's clients use a queue. They are sent to the node that leads, so each node has to serve them.
 *
 * @throws {QueueError} `invalid-option`; and what `listen` of `node:net` does, as for a port that is taken.
 */
export async function serveKafka(
  queue: MessageQueue,
  options: KafkaOptions = {},
): Promise<KafkaServer> {
  const {
    host = "127.0.0.1",
    advertise,
    tls,
    autoCreateTopics = true,
    topicDefaults = {},
    onRefusal = () => {},
  } = options;
  requireSafe(host, options);
  requireSettings(topicDefaults);
  const { broker, link } = MessageQueue.partsOf(queue);
  const users = options.users && new Users(options.users);
  const ofSockets = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 60_000 };
  const server = tls ? createTlsServer({ ...ofSockets, ...tls }) : createServer(ofSockets);
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(options.port ?? 9_092, host), "listening");
  const { port } = server.address() as AddressInfo;
  const address = { host, port, ...advertise };

  const listener: Listener = {
    broker,
    address,
    autoCreateTopics,
    topicDefaults,
    givenIds: new Set(),
    transacting: new Map(),
  };
  const sockets = new Set<Socket>();
  let number = 0;
  server.on("error", onRefusal).on("tlsClientError", onRefusal);
  server.on("connection", (socket: Socket) =>
    sockets.add(socket.on("close", () => sockets.delete(socket))),
  );
  server.on(tls ? "secureConnection" : "connection", (socket: Socket) =>
    new Connection(socket, { listener, number: ++number, users, onRefusal }).serve(),
  );
  const hangUp = (): void => sockets.forEach((socket) => socket.destroy());
  // What is still on its way here shall not be done if this node leads again.
  let led = broker.leads;
  const unsubscribe = broker.raft.onLeader(() => {
    if (led) hangUp();
    led = broker.leads;
  });

  const closing = new AbortController();
  const patience = { timeoutMs: Infinity, signal: closing.signal };
  link.call("advertise", { node: broker.nodeId, ...address }, patience).catch(() => {}); // it was closed first
  const closed = new Promise((resolve) => server.on("close", resolve));
  const end = (): void => {
    link.closed.removeEventListener("abort", end);
    closing.abort();
    unsubscribe();
    server.close();
    hangUp();
  };
  link.closed.addEventListener("abort", end);
  const close = async (): Promise<void> => {
    end();
    await closed;
  };
  const name = isIPv6(address.host) ? `[${address.host}]` : address.host;
  return { address: `${name}:${address.port}`, port, close, [Symbol.asyncDispose]: close };
}

function requireSafe(
  host: string,
  { port = 0, advertise, tls, users, insecure }: KafkaOptions,
): void {
  requireInteger("port", port, 0, 65_535);
  requireInteger("the advertised port", advertise?.port ?? 1, 1, 65_535);
  if (!isLoopback(host) && !(tls && users) && !insecure) {
    throw new QueueError(
      "invalid-option",
      `to listen on ${host} it needs tls and users, or insecure`,
    );
  }
  if (["0.0.0.0", "::", ""].includes(advertise?.host ?? host)) {
    throw new QueueError(
      "invalid-option",
      `no client can dial ${host}: say by advertise where this node is`,
    );
  }
  for (const [name, password] of Object.entries(users ?? {})) {
    if (typeof password !== "string" || password === "")
      throw new QueueError("invalid-option", `the user ${name} has no password`);
  }
}
