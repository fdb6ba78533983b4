import { setMaxListeners } from "node:events";
import { CleanupStack, emitNodeFailure, Listeners } from "@quorate/runtime/internal";
import {
  type Clock,
  type FileSystem,
  makeDurableDirectory,
  pause,
  type Random,
  systemClock,
  systemFileSystem,
  systemRandom,
} from "@quorate/runtime";
import { lockDataDirectory } from "@quorate/runtime/directory-lock/internal";
import { is, type OptionRules, required } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import type { Transport } from "@quorate/transport";
import { AntiEntropy, SYNC_TIMEOUT_MS } from "./anti-entropy.ts";
import { ClusterIdentity } from "./cluster-identity.ts";
import { LeaderlessError, validate } from "./leaderless-error.ts";
import type { LeaderlessNodeMetrics } from "./metrics.ts";
import { reportsOf } from "./node-reports.ts";
import { protocolOf } from "./protocol.ts";
import { NODES, RemoteNodes } from "./remote-nodes.ts";
import { RequestHandler } from "./request-handler.ts";
import { DEFAULT_SIZES, type Sizes, StoredReplica } from "./stored-replica.ts";

/** Options for a node on the caller's transport. */
export interface LeaderlessNodeOptions {
  /** Data directory. Each node needs its own; it is created if missing and locked while in use. */
  readonly directory: string;
  /**
   * Names of all nodes, including this one. Every node holds every key. Pass a function if the
   * membership changes.
   */
  readonly nodes: readonly string[] | (() => readonly string[]);
  /**
   * Name of the store, to tell apart stores that share a transport.
   *
   * @default "store"
   */
  readonly name?: string;
  /**
   * Limit on the total size of the values, which are held in memory. The part of a key beyond 256
   * characters also counts. A write that would exceed it is rejected as `full`.
   *
   * @default 1 GiB
   */
  readonly maxBytes?: number;
  /**
   * Limit on the number of values, counting each sibling. A write that would exceed it is rejected
   * as `full`.
   *
   * @default 2_000_000
   */
  readonly maxValues?: number;
  /**
   * Pause between two requests to a peer for missing writes, in ms.
   *
   * @default 1_000
   */
  readonly syncEveryMs?: number;
  /**
   * Called once if a disk write fails, or with `wrong-directory` if the data belongs to another
   * store than that of most nodes. The node then stops serving requests and stops syncing.
   *
   * @default emits a process warning with the code `QUORATE_NODE_FAILED`
   */
  readonly onFailure?: (error: Error) => void;
}

/** The second argument of `startLeaderlessNode`. */
export interface LeaderlessNodeDependencies {
  /** The caller starts the transport, and stops it after the node. */
  readonly transport: Transport;
  readonly clock?: Clock;
  readonly random?: Random;
  readonly fileSystem?: FileSystem;
  /** @internal */
  readonly sizes?: Sizes;
}

/** A running node. It accepts writes whether or not it can reach the other nodes. */
export interface LeaderlessNode extends AsyncDisposable {
  /** Number of keys that have a value on this node. */
  readonly size: number;
  /**
   * True from a start with an empty directory until the node has caught up. During that time it
   * does not count toward a majority read.
   */
  readonly isRecovering?: boolean;
  metrics(): LeaderlessNodeMetrics;
  /** Waits up to 5 s for work in flight, then closes the log and unlocks the directory. */
  stop(): Promise<void>;
}

const DRAIN_TIMEOUT_MS = 5_000;

const LIMIT = is.number({ min: 0, max: Infinity });
export const OPTION_RULES: OptionRules<LeaderlessNodeOptions> = {
  directory: required(is.nonEmptyString),
  nodes: required(NODES),
  name: is.string,
  maxBytes: LIMIT,
  maxValues: LIMIT,
  syncEveryMs: LIMIT,
  onFailure: is.function,
};
export const DEPENDENCY_RULES: OptionRules<LeaderlessNodeDependencies> = {
  transport: required(is.transport("request")),
  clock: is.clock("setTimer"),
  random: is.random(),
  fileSystem: is.fileSystem(),
  sizes: is.object(),
};

/** A node with the state that its probes report. */
export interface RunningReplica {
  readonly node: Omit<LeaderlessNode, "metrics">;
  readonly stored: StoredReplica;
  readonly antiEntropy: AntiEntropy;
  /** Why the node no longer serves requests, if it does not. */
  readonly stopReason: () => string | undefined;
}

export async function startOnTransport(
  options: LeaderlessNodeOptions,
  dependencies: LeaderlessNodeDependencies,
): Promise<LeaderlessNode> {
  const [checked, injected] = validate.withDependencies(
    "startLeaderlessNode",
    options,
    OPTION_RULES,
    dependencies,
    DEPENDENCY_RULES,
  );
  const cleanup = new CleanupStack();
  try {
    const replica = await startReplica(checked, injected, cleanup);
    const { metrics } = reportsOf(injected.transport.nodeId, replica);
    return Object.assign(replica.node, { metrics });
  } catch (error) {
    await cleanup.run();
    throw error;
  }
}

/** Takes validated arguments. The node's `stop` runs `cleanup`, as the caller must on a failure. */
export async function startReplica(
  options: LeaderlessNodeOptions,
  dependencies: LeaderlessNodeDependencies,
  cleanup: CleanupStack,
): Promise<RunningReplica> {
  const stopped = `the leaderless node ${dependencies.transport.nodeId} has stopped`;
  let stopReason: string | undefined;
  const settings = {
    name: "store",
    maxBytes: 2 ** 30,
    maxValues: 2_000_000,
    syncEveryMs: 1_000,
    ...options,
    onFailure(error: Error) {
      stopReason =
        error instanceof LeaderlessError && error.code === "wrong-directory"
          ? `${stopped} using ${options.directory}, because ${error.message}`
          : `${stopped}, because it cannot write to ${options.directory}: ${error.message}; free space or replace the disk, then restart it`;
      const fields = { node: dependencies.transport.nodeId, err: error };
      if (!options.onFailure) emitNodeFailure(stopReason, fields);
      return options.onFailure?.(error);
    },
  };
  const environment = {
    clock: systemClock,
    random: systemRandom,
    fileSystem: systemFileSystem,
    sizes: DEFAULT_SIZES,
    ...dependencies,
  };
  const { stored, antiEntropy } = await start(settings, environment, cleanup);
  cleanup.add(() => (stopReason ??= stopped));
  const node: RunningReplica["node"] = {
    get size() {
      return stored.replica.size;
    },
    get isRecovering() {
      return stored.isRecovering;
    },
    stop: () => cleanup.run(),
    [Symbol.asyncDispose]: () => cleanup.run(),
  };
  return { node, stored, antiEntropy, stopReason: () => stopReason };
}

/** Starts the parts of a node and adds their shutdown to `cleanup`. */
async function start(
  options: Required<LeaderlessNodeOptions>,
  dependencies: Required<LeaderlessNodeDependencies>,
  cleanup: CleanupStack,
): Promise<Pick<RunningReplica, "stored" | "antiEntropy">> {
  const { directory, maxBytes, maxValues } = options;
  const { transport, clock, random, fileSystem, sizes } = dependencies;
  const stopping = new AbortController();
  const { signal } = stopping;
  setMaxListeners(0, signal);
  const remote = new RemoteNodes(options, transport, { timeoutMs: SYNC_TIMEOUT_MS, signal });

  await makeDurableDirectory(fileSystem, directory);
  const lock = await lockDataDirectory(fileSystem, directory);
  cleanup.add(() => lock[Symbol.asyncDispose]());
  const stored = await StoredReplica.open(`${directory}/log`, dependencies);
  // Every acknowledged write is already on disk, so a failure to close loses nothing.
  cleanup.add(() => stored.close().catch(() => {}));

  const antiEntropy = new AntiEntropy({ stored, remote, clock, signal });
  const identity = new ClusterIdentity({
    nodeId: transport.nodeId,
    stored,
    random,
    peers: () => remote.peers,
    created: () => antiEntropy.probe(remote.peers),
    outvoted: (error) => fail(error),
  });
  remote.identity = identity;
  const limits = { maxBytes, maxValues, pageBytes: sizes.pageBytes };
  const handler = new RequestHandler(limits, { stored, remote, antiEntropy, identity, clock });
  const inFlight = new Set<Promise<unknown>>();
  const unsubscribe = transport.onRequest(protocolOf(options.name), (from, message) => {
    const response = handler.handle(from, message);
    const finish = (): boolean => inFlight.delete(response);
    inFlight.add(response);
    response.then(finish, finish);
    return response;
  });
  const failureListeners = new Listeners<[error: Error]>();
  failureListeners.add(options.onFailure);
  const fail = (error: Error): void => {
    if (signal.aborted) return;
    unsubscribe();
    stopping.abort();
    failureListeners.emit(error);
  };
  // Memory is then ahead of the disk, so the node must not serve it.
  stored.onFailure = fail;
  const syncing = outsideTraces(() => antiEntropy.run(options.syncEveryMs));
  cleanup.add(async () => {
    unsubscribe();
    await pause(clock, DRAIN_TIMEOUT_MS, [], Promise.allSettled([...inFlight, stored.compaction]));
    stopping.abort();
    await syncing;
  });
  return { stored, antiEntropy };
}
