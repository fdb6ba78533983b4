import { is, type OptionRules, required, type Rule } from "@quorate/runtime/options/internal";
import { checkedLimits, LIMIT_RULES, type LimitOptions } from "../session/limit-options.ts";
import type { SessionLimits } from "../session/session-context.ts";
import { TransportError } from "../transport-error.ts";
import type { NodeId } from "../transport.ts";
import { MAX_TIMEOUT_MS, NAME, validate } from "../validate.ts";
import { ADDRESS, type NetworkAddress, type TcpAddress, toTcpAddress } from "./address.ts";
import { isClientId } from "./client-id.ts";
import { TLS_RULE, type TlsOptions } from "./credentials.ts";

/**
 * Options for `createTcpTransport`, which accepts any `NetworkAddress`. Without the type argument,
 * the addresses are objects, so code that receives these options can read `host` and `port`.
 */
export interface TcpTransportOptions<
  Address extends NetworkAddress = TcpAddress,
> extends LimitOptions {
  /** This node's ID, unique in its cluster: 1 to 255 bytes of UTF-8. */
  readonly nodeId: NodeId;
  /** Nodes connect only if their cluster IDs are equal. 1 to 255 bytes of UTF-8. */
  readonly clusterId: string;
  /**
   * The address to listen on. Port 0 selects a free port. Without this option the node only dials
   * out, and receives messages and requests over the connections that it opened.
   *
   * @default none
   */
  readonly listen?: Address | Exclude<NetworkAddress, string>;
  /**
   * The nodes that this node connects and reconnects to. An entry for the node itself is ignored.
   *
   * @default none
   */
  readonly peers?: Readonly<Record<NodeId, Address>>;
  /**
   * Timeout for one connection attempt, including the TLS handshake. Also the longest time that a
   * request waits for a connection before it rejects with `unreachable`.
   *
   * @default 3_000
   */
  readonly connectTimeoutMs?: number;
  /**
   * Time that the other side has to send its greeting after the connection opens. After each
   * expiry, a dialer doubles this time and that for the TLS handshake, up to 16 times their values.
   *
   * @default 3_000
   */
  readonly handshakeTimeoutMs?: number;
  /**
   * Maximum number of incoming connections that have not completed the handshake. Further
   * connections are closed immediately.
   *
   * @default 128
   */
  readonly maxHandshakes?: number;
  /**
   * Delay between connection attempts. The delay starts at `min` and doubles after each failure, up
   * to `max`. Half of each delay is random. The time that a connection lasted counts towards the
   * next delay, so a lost connection is usually redialed at once. 1 ≤ min ≤ max.
   *
   * @default { min: 50, max: 200 }
   * @internal
   */
  readonly reconnectBackoffMs?: { readonly min: number; readonly max: number };
  /**
   * Interval of the checks that ping a silent peer, and disconnect it after two to three intervals
   * of silence.
   *
   * @default 5_000
   */
  readonly keepAliveMs?: number;
  /** Whether the process may exit while dialed connections are open. @default false @internal */
  readonly unref?: boolean;
  /**
   * Longest time that `stop()` waits for accepted requests and streams to finish, before it flushes.
   * New ones are rejected in the meantime, and are safe to retry. Measured on the system clock.
   *
   * @default 3_000
   */
  readonly drainTimeoutMs?: number;
  /**
   * Longest time that `stop()` waits for queued messages to reach their peers, measured on the
   * system clock. 0 closes the connections without waiting.
   *
   * @default 1 s, or up to 30 s with progress
   */
  readonly flushTimeoutMs?: number;
  /**
   * Credentials for mutual TLS, without which traffic is neither encrypted nor authenticated.
   *
   * @default none
   */
  readonly tls?: TlsOptions;
}

/** The options with their defaults applied. */
export interface CheckedTcpOptions {
  readonly nodeId: NodeId;
  readonly clusterId: string;
  readonly listen: TcpAddress | undefined;
  readonly peers: ReadonlyMap<NodeId, TcpAddress>;
  readonly limits: SessionLimits;
  readonly connectTimeoutMs: number;
  readonly handshakeTimeoutMs: number;
  readonly maxHandshakes: number;
  readonly reconnectBackoffMs: { readonly min: number; readonly max: number };
  readonly keepAliveMs: number;
  readonly unref: boolean;
  readonly drainTimeoutMs: number;
  readonly flushTimeoutMs: number | undefined;
  readonly wantsProgress: boolean;
  readonly tls: TlsOptions | undefined;
}

/** The longest wait for a peer that makes progress, unless `flushTimeoutMs` is set. */
export const MAX_FLUSH_MS = 30_000;

const DURATION = is.integer({ min: 1, max: MAX_TIMEOUT_MS });

/** Rejects arrays and maps, whose entries would be misread or ignored. */
const PEERS: Rule = {
  expected: "an object that maps node IDs to addresses",
  accepts: is.options({}).accepts,
};

export const TCP_OPTION_RULES: OptionRules<TcpTransportOptions> = {
  ...LIMIT_RULES,
  nodeId: required(NAME),
  clusterId: required(NAME),
  listen: ADDRESS,
  peers: PEERS,
  connectTimeoutMs: DURATION,
  handshakeTimeoutMs: DURATION,
  maxHandshakes: is.integer({ min: 1, max: 65_535 }),
  reconnectBackoffMs: is.options<{ min: number; max: number }>({
    min: required(DURATION),
    max: required(DURATION),
  }),
  keepAliveMs: DURATION,
  unref: is.boolean,
  drainTimeoutMs: is.integer({ min: 0, max: MAX_TIMEOUT_MS }),
  flushTimeoutMs: is.integer({ min: 0, max: MAX_TIMEOUT_MS }),
  tls: TLS_RULE,
};

/** Checks what the rules cannot, and applies defaults. @throws {TransportError} `invalid-option`. */
export function checkedTcpOptions(options: TcpTransportOptions<NetworkAddress>): CheckedTcpOptions {
  const { nodeId, listen, peers = {} } = options;
  const { min, max } = options.reconnectBackoffMs ?? { min: 50, max: 200 };
  validate.argument("reconnectBackoffMs.max", max, is.integer({ min }));
  if (listen && isClientId(nodeId)) {
    const message = `nodeId ${nodeId} is a client ID, so the listen option is not allowed`;
    throw new TransportError("invalid-option", message);
  }
  const addresses = new Map<NodeId, TcpAddress>();
  for (const [id, address] of Object.entries(peers)) {
    validate.argument("a key of peers", id, NAME);
    addresses.set(id, toTcpAddress(validate, `peers.${id}`, address, "connect"));
  }
  addresses.delete(nodeId);
  return {
    nodeId,
    clusterId: options.clusterId,
    listen: listen === undefined ? undefined : toTcpAddress(validate, "listen", listen, "listen"),
    peers: addresses,
    limits: checkedLimits(options),
    connectTimeoutMs: options.connectTimeoutMs ?? 3_000,
    handshakeTimeoutMs: options.handshakeTimeoutMs ?? 3_000,
    maxHandshakes: options.maxHandshakes ?? 128,
    reconnectBackoffMs: { min, max },
    keepAliveMs: options.keepAliveMs ?? 5_000,
    unref: options.unref ?? false,
    drainTimeoutMs: options.drainTimeoutMs ?? 3_000,
    flushTimeoutMs: options.flushTimeoutMs,
    // With a shorter flush, the process may exit while its kernel is still sending. A progress
    // report from the peer would then reset the connection.
    wantsProgress: (options.flushTimeoutMs ?? MAX_FLUSH_MS) >= MAX_FLUSH_MS,
    tls: options.tls,
  };
}
