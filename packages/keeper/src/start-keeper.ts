import { raftConsensus } from "@quorate/raft";
import {
  type Consensus,
  type Member,
  type MemberDependencies,
  type MemberHealth,
  type MemberMetrics,
  type MemberOptions,
  startMember,
} from "@quorate/replication/member";
import { MEMBER_DEPENDENCY_RULES, MEMBER_OPTION_RULES } from "@quorate/replication/member/internal";
import { systemClock, systemFileSystem, systemRandom } from "@quorate/runtime";
import { is, type OptionRules, secret } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { formatAddress } from "@quorate/transport/tcp";
import { isLoopback } from "@quorate/transport/tcp/internal";
import { randomBytes } from "node:crypto";
import type { TlsOptions } from "node:tls";
import { backUp, restore, restoreOnce, takeBackup } from "./backups.ts";
import { KeeperMachine } from "./core/keeper-machine.ts";
import { KeeperError, validate } from "./keeper-error.ts";
import { clientErrorLog, keeperMetrics, logExpiry } from "./reports.ts";
import type { KeeperClient, SessionExpiry } from "./server/clients.ts";
import { KeeperServer, type ServerMetrics } from "./server/keeper-server.ts";
import { listen, type Listener } from "./server/listen.ts";

/** Options for `startKeeper`. `listen`, `peers` and `tls` concern the other nodes, not the clients. */
export interface KeeperOptions extends MemberOptions {
  /** The port for ZooKeeper's clients; 0 picks a free one. @default 2_181 */
  readonly port?: number | undefined;
  /** The host for clients. Any but loopback requires `clientTls` or `insecure`. @default "127.0.0.1" */
  readonly host?: string | undefined;
  /**
   * Server options of `node:tls` for the client port, with at least `cert` and `key`. Add `ca` and
   * `requestCert: true` to admit only clients with a certificate.
   */
  readonly clientTls?: TlsOptions | undefined;
  /** Allows a `host` other than loopback without TLS. @default false */
  readonly insecure?: boolean | undefined;
  /** `raftConsensus`, `paxosConsensus` or `zabConsensus`, the same on every node. @default raftConsensus */
  readonly consensus?: Consensus | undefined;
  /** A client that requests a shorter session timeout gets this one; at least 100. @default 1_000 */
  readonly minSessionTimeoutMs?: number | undefined;
  /** A client that requests a longer session timeout gets this one. @default 60_000 */
  readonly maxSessionTimeoutMs?: number | undefined;
  /** Interval at which empty containers are deleted, in ms. @default 1_000 */
  readonly containerIntervalMs?: number | undefined;
  /**
   * A larger request closes its connection, as with ZooKeeper's `jute.maxbuffer`. At most 7 MiB.
   *
   * @default 1_048_575
   */
  readonly maxRequestBytes?: number | undefined;
  /**
   * A backup file, or ZooKeeper's data directory or snapshot, to load into a new ensemble before this
   * node serves a client. Give it to every node. Once the ensemble has finished any restore, the path
   * is not read.
   *
   * @default none
   */
  readonly restore?: string | undefined;
  /** Called with the reason when the node closes a client's connection, which the client never learns. */
  readonly onClientError?: ((error: Error, client?: KeeperClient) => void) | undefined;
  /** Called on the leader, and on the node of the session's last connection, which knows its address. */
  readonly onSessionExpired?: ((expiry: SessionExpiry) => void) | undefined;
}

/** The metrics of every node with an address, and those of the clients and the tree. */
export interface KeeperMetrics extends MemberMetrics, ServerMetrics {}

/** A running keeper node. `stop` disconnects its clients, whose sessions continue on other nodes. */
export interface Keeper extends Omit<Member, "log" | "transport"> {
  /** `host:port`, for a client's connection string. */
  readonly clientAddress: string;
  readonly port: number;
  metrics(): KeeperMetrics;
  /**
   * Writes all znodes to a new file, atomically and durably. The file includes every write that was
   * acknowledged before the call. Works on any node, and the ensemble continues to accept writes.
   *
   * @throws {FileSystemError} `already-exists`, or the failure of a write.
   * @throws {ReplicationError} `unavailable`, `stopped`.
   */
  backup(path: string): Promise<void>;
  /**
   * Verifies a file that `backup` wrote, or ZooKeeper's data, and loads it into an ensemble without
   * znodes. All sessions end, and ephemeral znodes are left out. After an interruption, no client can
   * connect until a restore has finished. Clients see an empty tree until this starts; the option
   * `restore` prevents that.
   *
   * @throws {KeeperError} `corrupt`, `too-many` or `not-empty`, before anything is written; `unavailable`.
   * @throws {FileSystemError} `not-found`.
   */
  restore(path: string): Promise<void>;
}

/** A node whose option `restore` may still be in progress. */
export interface LaunchedKeeper {
  readonly keeper: Keeper;
  /** Resolves once the node accepts sessions, with whether its start had to wait for a restore. */
  readonly ready: Promise<boolean>;
  /** Returns the contents of a backup file. */
  readonly takeBackup: () => Promise<AsyncIterable<Uint8Array>>;
}

const MIB = 1_024 * 1_024;
const MIN_COMMAND_BYTES = 4 * MIB;
/** The default of `log.maxCommandBytes`. */
const DEFAULT_COMMAND_BYTES = 8 * MIB;
/** A log entry must hold this much for a full batch, and the largest request. */
const BATCH_ROOM_BYTES = MIB;
const SESSION_TIMEOUT = is.integer({ min: 100, max: 2 ** 31 - 1 });
const OPTION_RULES: OptionRules<KeeperOptions> = {
  ...MEMBER_OPTION_RULES,
  port: is.integer({ min: 0, max: 65_535 }),
  host: is.nonEmptyString,
  clientTls: secret(is.object("TLS options")),
  insecure: is.boolean,
  consensus: is.object("raftConsensus, paxosConsensus or zabConsensus", ["createNode"]),
  minSessionTimeoutMs: SESSION_TIMEOUT,
  maxSessionTimeoutMs: SESSION_TIMEOUT,
  containerIntervalMs: is.integer({ min: 1 }),
  maxRequestBytes: is.integer({ min: 1_024, max: DEFAULT_COMMAND_BYTES - BATCH_ROOM_BYTES }),
  restore: is.nonEmptyString,
  onClientError: is.function,
  onSessionExpired: is.function,
};

/**
 * Starts a node that stores its data in `directory` and serves ZooKeeper's clients. Without `listen`,
 * it runs alone. With `peers` or with existing data, it resolves without waiting for a quorum.
 * With `restore`, it resolves once the ensemble holds a finished restore, so start the nodes of an
 * ensemble concurrently.
 *
 * @throws {KeeperError} `invalid-option`. With `restore`, the errors of {@link Keeper.restore}.
 * @throws The errors of `startMember` from `@quorate/replication/member`, and those of listening on
 * `port`, such as `EADDRINUSE`.
 */
export async function startKeeper(
  options: KeeperOptions,
  dependencies?: MemberDependencies,
): Promise<Keeper> {
  const { keeper, ready } = await launchKeeper(options, dependencies);
  try {
    await ready;
  } catch (error) {
    await keeper.stop();
    throw error;
  }
  return keeper;
}

/** Lets the command serve probes and handle signals during a restore. The caller must await `ready`. */
export async function launchKeeper(
  options: KeeperOptions,
  dependencies?: MemberDependencies,
): Promise<LaunchedKeeper> {
  const [checked, given] = validate.withDependencies(
    "startKeeper",
    options,
    OPTION_RULES,
    dependencies,
    MEMBER_DEPENDENCY_RULES,
  );
  const {
    port = 2_181,
    host = "127.0.0.1",
    clientTls,
    insecure = false,
    consensus = raftConsensus,
    minSessionTimeoutMs = 1_000,
    maxSessionTimeoutMs = 60_000,
    containerIntervalMs = 1_000,
    maxRequestBytes = MIB - 1,
    restore: source,
    onClientError = clientErrorLog(),
    onSessionExpired = logExpiry,
    ...memberOptions
  } = checked;
  if (minSessionTimeoutMs > maxSessionTimeoutMs)
    reject(`minSessionTimeoutMs must not exceed maxSessionTimeoutMs (${maxSessionTimeoutMs})`);
  const maxCommandBytes = memberOptions.log?.maxCommandBytes ?? DEFAULT_COMMAND_BYTES;
  const neededBytes = Math.max(MIN_COMMAND_BYTES, maxRequestBytes + BATCH_ROOM_BYTES);
  if (maxCommandBytes < neededBytes) reject(`log.maxCommandBytes must be at least ${neededBytes}`);
  if (clientTls && !(clientTls.cert && clientTls.key) && !clientTls.pfx && !clientTls.SNICallback)
    reject("clientTls needs cert and key");
  if (!isLoopback(host) && !clientTls && !insecure)
    reject(`serving clients on ${host} requires clientTls, or insecure: true on a trusted network`);
  const { clock = systemClock, random = systemRandom, fileSystem = systemFileSystem } = given;
  const env = { clock, random, fileSystem, maxCommandBytes, secret: randomBytes };
  const settings = {
    minSessionTimeoutMs,
    maxSessionTimeoutMs,
    containerIntervalMs,
    maxRequestBytes,
    onClientError,
    onSessionExpired,
  };

  let server!: KeeperServer;
  let listener: Listener | undefined;
  const stopServing = (): void => {
    listener?.close();
    server.stop();
  };
  const member = await startMember(memberOptions, {
    ...given,
    consensus,
    machine: new KeeperMachine(),
    beforeStart(log, transport) {
      server = outsideTraces(() => new KeeperServer(log, transport, settings, env));
      server.acceptsSessions = source === undefined;
    },
    beforeStop: stopServing,
  });
  try {
    listener = await outsideTraces(() => listen(server, { host, port }, clientTls));
  } catch (error) {
    await member.stop();
    throw error;
  }
  // The node may have been removed in the meantime.
  if (!member.health().isAlive) stopServing();
  const takeOwnBackup = (): Promise<AsyncIterable<Uint8Array>> =>
    takeBackup(member.log, server.acceptsSessions);
  const health = (): MemberHealth => {
    const { isAlive, isCaughtUp } = member.health();
    return { isAlive, isCaughtUp: isCaughtUp && server.isRestored };
  };
  const explain = (): string[] => {
    const waiting = `clients wait until the ensemble holds a restore of ${source ?? "its data"}`;
    return server.isRestored ? member.explain() : [...member.explain(), waiting];
  };
  const keeper: Keeper = {
    ...delegateTo(member),
    clientAddress: formatAddress({ host, port: listener.port }),
    port: listener.port,
    health,
    explain,
    metrics: () =>
      keeperMetrics(member.metrics(), server.metrics(), {
        isCaughtUp: Number(health().isCaughtUp),
        problems: explain().length,
      }),
    backup: (path) => backUp(takeOwnBackup, path, env),
    restore: (path) => restore(member.log, path, env),
  };
  const prepare = async (): Promise<boolean> => {
    const wasNeeded = source !== undefined && (await restoreOnce(member.log, source, env));
    server.acceptsSessions = true;
    return wasNeeded;
  };
  return {
    keeper,
    ready: prepare(),
    takeBackup: takeOwnBackup,
  };
}

/** Returns the parts of a member that a keeper does not change. Only tests use `log`. */
function delegateTo(member: Member): Omit<Member, "transport" | "health" | "explain" | "metrics"> {
  return {
    address: member.address,
    log: member.log,
    members: () => member.members(),
    leave: (options) => member.leave(options),
    remove: (address, options) => member.remove(address, options),
    onError: (listener) => member.onError(listener),
    reloadTls: (tls) => member.reloadTls(tls),
    stop: () => member.stop(),
    [Symbol.asyncDispose]: () => member.stop(),
  };
}

function reject(message: string): never {
  throw new KeeperError("invalid-option", message);
}
