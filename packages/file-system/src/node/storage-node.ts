import type { Compare } from "@quorate/kv";
import { CleanupStack, emitWarning } from "@quorate/runtime/internal";
import {
  type FileSystem,
  FileSystemError,
  makeDurableDirectory,
  pause,
  systemFileSystem,
} from "@quorate/runtime";
import { lockDataDirectory } from "@quorate/runtime/directory-lock/internal";
import { is, messageOf, type OptionRules, required } from "@quorate/runtime/options/internal";
import { outsideTraces } from "@quorate/runtime/tracing/internal";
import { hasCode, validate } from "../dfs-error.ts";
import type { Layout } from "../file-options.ts";
import { type StorageMetrics, storageMetrics } from "../metrics.ts";
import { NodeCalls } from "../node-calls.ts";
import { decodeRequest, type NodeStatus, protocolOf } from "../node-protocol.ts";
import {
  type Dependencies,
  DEPENDENCY_RULES,
  SHARED_RULES,
  type SharedOptions,
  Store,
} from "../store.ts";
import { BlockFiles } from "./block-files.ts";
import { claimDirectory } from "./claim-directory.ts";
import { Collector } from "./collector.ts";
import { Reclaimer } from "./reclaimer.ts";
import { Repairer } from "./repairer.ts";

/** Options for `createStorageNode`. */
export interface StorageNodeOptions extends SharedOptions {
  /** Directory for the replicas. Each node needs its own; it is created if missing. */
  readonly directory: string;
  /** Name of the machine, for schedulers that run work near its data. @default the node's name */
  readonly host?: string;
  /**
   * Failure domain, such as a rack. Replicas are placed in different zones where possible.
   *
   * @default the host
   */
  readonly zone?: string;
  /** A peer's replicas are re-created once it is unreachable this long, in ms. @default 60_000 */
  readonly deadAfterMs?: number;
  /** Average interval at which each replica is read and verified, in ms. @default one week */
  readonly scrubEveryMs?: number;
}

/** Dependencies of `createStorageNode`. */
export interface StorageNodeDependencies extends Dependencies {
  /** The directory is locked only on the real disk, encrypted or not. @default systemFileSystem */
  readonly fileSystem?: FileSystem;
  /** The simulation breaks disks on purpose, and discards the warnings. @internal */
  readonly warn?: typeof emitWarning;
}

/** The state of a storage node, for probes and metrics. */
export interface StorageGauges {
  /** Whether the node has compared its directory with all block records. */
  readonly hasScanned: boolean;
  readonly isFull: boolean;
  readonly lackingReplicas: number;
  readonly orphans: number;
  readonly queuedBlocks: number;
}

/** Reads a node's gauges. It is no method, because `StorageNode` is exported. */
export let gaugesOf: (node: StorageNode) => StorageGauges;

/** The parts of a node that exist once it has claimed its directory. */
interface Parts {
  readonly files: BlockFiles;
  /** Path of the file that marks the directory as this node's. */
  readonly marker: string;
  readonly reclaimer: Reclaimer;
  readonly repairer: Repairer;
  readonly isSameFileSystem: Compare;
}

/** The client's options are ignored without a warning, so that one object can configure both. */
export const STORAGE_RULES: OptionRules<StorageNodeOptions & Layout> = {
  ...SHARED_RULES,
  directory: required(is.nonEmptyString),
  host: is.string,
  zone: is.string,
  deadAfterMs: is.integer({ min: 1 }),
  scrubEveryMs: is.integer({ min: 1 }),
  copies: is.anything,
  blockBytes: is.anything,
};
const NODE_DEPENDENCY_RULES: OptionRules<StorageNodeDependencies> = {
  ...DEPENDENCY_RULES,
  transport: required(is.transport("request", "onRequest")),
  fileSystem: is.fileSystem(),
  warn: is.function,
};
/**
 * A peer is declared dead after more than this many failed probes in a row. Counting probes instead
 * of time keeps a stalled node from declaring healthy peers dead.
 */
const MAX_MISSED_PROBES = 6;
const JOIN_RETRY_MS = 200;
/** Maximum number of consecutive repair steps for one block. At the limit, it is queued again. */
const MAX_STEPS = 8;
/** Hints are dropped while this many blocks are queued. The periodic scan covers them. */
const MAX_QUEUED_BLOCKS = 100_000;
const EMPTY = new Uint8Array(0);

/**
 * Creates a storage node, named after its transport's `nodeId`. Call `start` to join the file
 * system.
 *
 * @throws {DfsError} `invalid-option`.
 */
export function createStorageNode(
  options: StorageNodeOptions,
  dependencies: StorageNodeDependencies,
): StorageNode {
  return new StorageNode(options, dependencies);
}

/** Stores and serves replicas of blocks, and repairs them together with the other nodes. */
export class StorageNode implements AsyncDisposable {
  static {
    gaugesOf = (node) => node.#gauges();
  }

  readonly #options: Required<Omit<StorageNodeOptions, keyof SharedOptions>>;
  readonly #name: string;
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #fileSystem: FileSystem;
  readonly #emitWarning: typeof emitWarning;
  readonly #stopping = new AbortController();
  readonly #cleanup = new CleanupStack();
  readonly #inFlight = new Set<Promise<unknown>>();
  /** The last error of each background task that is failing. */
  readonly #failures = new Map<string, string>();
  /** The failing tasks that have caused a warning. */
  readonly #warned = new Set<string>();
  /** Consecutive failed probes, by node. */
  #missedProbes = new Map<string, number>();
  /** Blocks queued for repair, each with whether this node's replica must be verified. */
  #queue = new Map<string, boolean>();
  #nextScanAtMs = -Infinity;
  /** Aborted to wake the repair loop. */
  #wake = new AbortController();
  #parts: Parts | undefined;
  #starting: Promise<void> | undefined;

  constructor(options: StorageNodeOptions, dependencies: StorageNodeDependencies) {
    const [checked] = validate.withDependencies<
      StorageNodeOptions & Layout,
      StorageNodeDependencies
    >("createStorageNode", options, STORAGE_RULES, dependencies, NODE_DEPENDENCY_RULES);
    this.#store = new Store(checked, dependencies);
    const { transport, fileSystem = systemFileSystem } = dependencies;
    this.#name = transport.nodeId;
    const {
      directory,
      host = this.#name,
      zone = host,
      deadAfterMs = 60_000,
      scrubEveryMs = 604_800_000,
    } = checked;
    this.#options = { directory, host, zone, deadAfterMs, scrubEveryMs };
    this.#calls = new NodeCalls(this.#store);
    this.#fileSystem = fileSystem;
    this.#emitWarning = dependencies.warn ?? emitWarning;
  }

  /**
   * Resolves when the node accepts blocks. While the metadata store is unavailable, it retries
   * until `stop` is called, and `explain` reports the reason.
   *
   * @throws {DfsError} `wrong-folder`.
   * @throws {FileSystemError} `in-use` if another node has locked the directory; `io-error` if the
   * directory is encrypted and `fileSystem` does not decrypt it.
   */
  start(): Promise<void> {
    return (this.#starting ??= outsideTraces(() => this.#start()).catch(async (error: unknown) => {
      await this.#cleanup.run();
      throw error;
    }));
  }

  /** Describes the node's current problems for an operator. Empty if there are none. */
  explain(): string[] {
    const problems = [...this.#failures].map(
      ([task, reason]) => `${this.#name} cannot ${task}: ${reason}`,
    );
    const problem = this.#parts?.files.problem;
    if (problem) problems.push(`${this.#name} cannot store replicas: ${problem}`);
    for (const [name, missed] of this.#missedProbes)
      if (missed > 0) problems.push(`${name} does not respond`);
    const { lackingReplicas, orphans } = this.#gauges();
    if (lackingReplicas > 0) {
      problems.push(
        `${this.#name} lacks ${lackingReplicas} replica(s) that the metadata lists; wait until they are re-created before you replace another disk`,
      );
    }
    if (orphans > 0) {
      problems.push(
        `${this.#name} retains ${orphans} block(s) that the metadata does not list; restore newer metadata, or delete them with purgeOrphans()`,
      );
    }
    return problems;
  }

  /** Returns the node's gauges. */
  metrics(): StorageMetrics {
    const { isFull, lackingReplicas, orphans, queuedBlocks } = this.#gauges();
    return storageMetrics({ isFull: Number(isFull), lackingReplicas, orphans, queuedBlocks });
  }

  /** Stops accepting requests, waits for those in flight, and releases the directory. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#starting?.catch(() => {}); // The caller of `start` receives the error.
    await this.#cleanup.run();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #gauges(): StorageGauges {
    const parts = this.#parts;
    return {
      hasScanned: parts?.repairer.hasScanned ?? false,
      isFull: !!parts?.files.problem,
      lackingReplicas: parts?.repairer.lacking.size ?? 0,
      orphans: parts?.reclaimer.orphans.size ?? 0,
      queuedBlocks: this.#queue.size,
    };
  }

  async #start(): Promise<void> {
    const { signal } = this.#stopping;
    const parts = await this.#openDirectory();
    this.#parts = parts;
    this.#serve(parts);
    await this.#retryJoin(() => this.#register(parts));
    const collector = new Collector(this.#store, this.#calls);
    // The first live node by name. While nodes disagree, several collect, which is safe.
    const isCollector = (): boolean =>
      parts.repairer.members.find(({ isDead }) => !isDead)?.name === this.#name;
    const loops = Promise.all([
      this.#repeat("probe the other nodes", () => this.#probe(parts)),
      this.#repeat("check its directory", () => this.#checkDirectory(parts)),
      this.#repeat("collect garbage", async () => isCollector() && collector.collect(signal)),
      this.#repeat(
        "repair all blocks",
        () => this.#maintain(parts),
        () => this.#wake.signal,
      ),
    ]);
    this.#cleanup.add(() => loops);
  }

  async #openDirectory(): Promise<Parts> {
    const store = this.#store;
    const fileSystem = this.#fileSystem;
    const { directory } = this.#options;
    await makeDurableDirectory(fileSystem, directory);
    const lock = await lockDataDirectory(fileSystem, directory);
    this.#cleanup.add(() => lock[Symbol.asyncDispose]());
    const names = await fileSystem.list(directory);
    const files = new BlockFiles(directory, names, fileSystem, store.dependencies.clock);
    this.#cleanup.add(() => files.closeAll());
    const { marker, isSameFileSystem } = await this.#retryJoin(() =>
      claimDirectory(store, fileSystem, directory, files.blocks().length > 0),
    );
    await files.requireDecrypted(marker);
    const reclaimer = new Reclaimer(store, files, isSameFileSystem);
    const repairer = new Repairer({
      store,
      calls: this.#calls,
      files,
      reclaimer,
      isSameFileSystem,
      signal: this.#stopping.signal,
    });
    return { files, marker, reclaimer, repairer, isSameFileSystem };
  }

  async #register({ isSameFileSystem }: Parts): Promise<void> {
    const { host, zone } = this.#options;
    const store = this.#store;
    await store.commit(
      [isSameFileSystem, store.draining.isAbsent(this.#name)],
      [store.nodes.put(this.#name, { host, zone })],
    );
  }

  #serve(parts: Parts): void {
    const { options, dependencies } = this.#store;
    // Cleanups run in reverse order: stop accepting requests, then wait for those in flight.
    this.#cleanup.add(() => Promise.allSettled(this.#inFlight));
    this.#cleanup.add(
      dependencies.transport.onRequest(protocolOf(options.prefix), async (_, message) => {
        const response = this.#handle(message, parts);
        this.#inFlight.add(response);
        try {
          return await response;
        } finally {
          this.#inFlight.delete(response);
        }
      }),
    );
  }

  async #handle(message: Uint8Array, parts: Parts): Promise<Uint8Array> {
    const { files, reclaimer, repairer } = parts;
    const [request, bytes] = decodeRequest(message);
    switch (request.kind) {
      case "status": {
        const { problem } = files;
        const status: NodeStatus = {
          isFull: !!problem,
          orphans: reclaimer.orphans.size,
          problem,
          checksDisk: true,
        };
        return Buffer.from(JSON.stringify(status));
      }
      case "read":
        return files.read(request, request.chunk, request.chunks).catch((error: unknown) => {
          this.#enqueue([request.block], true);
          throw error;
        });
      case "write":
        await files.write(request, { chunk: request.chunk, bytes }, request.isLast);
        return EMPTY;
      case "fetch":
        await repairer.fetch(request, request.from);
        return EMPTY;
      case "verify": {
        const condition = await files.verify(request, request.length);
        if (condition === "intact") return EMPTY;
        this.#enqueue([request.block], true);
        throw new Error(`the replica of block ${request.block} is ${condition}`);
      }
      case "absent": {
        if (request.relist) await files.relist();
        const blocks = request.replicas
          .filter((each) => !files.has(each))
          .map(({ block }) => block);
        if (blocks.length > 0) {
          // By the time a caller learns of the loss, the node's own report names its cause.
          await this.#checkDirectory(parts);
          this.#hint(blocks);
        }
        return Buffer.from(JSON.stringify(blocks));
      }
      case "purge":
        return Buffer.from(String(await reclaimer.purgeOrphans()));
      case "look":
        this.#hint(request.blocks, request.isSuspect);
        return EMPTY;
    }
  }

  #hint(blocks: readonly string[], isSuspect = false): void {
    if (this.#queue.size < MAX_QUEUED_BLOCKS) this.#enqueue(blocks, isSuspect);
    this.#wake.abort();
  }

  #enqueue(blocks: Iterable<string>, isSuspect = false): void {
    for (const block of blocks)
      if (isSuspect || !this.#queue.has(block)) this.#queue.set(block, isSuspect);
  }

  /** After a deletion, verifies every replica, so that the lost ones are re-created elsewhere. */
  async #checkDirectory({ files, marker }: Parts): Promise<void> {
    if (!(await files.detectDeletion(marker))) return;
    this.#enqueue(files.blocks(), true);
    this.#nextScanAtMs = -Infinity;
    this.#wake.abort();
  }

  /** Probes every node, and triggers a scan of all blocks if the membership has changed. */
  async #probe(parts: Parts): Promise<void> {
    const missedProbes = new Map<string, number>();
    const probes = (await this.#store.members()).map(async (member) => {
      const status = await this.#calls.statusOf(member.name);
      const missed = status ? 0 : (this.#missedProbes.get(member.name) ?? 0) + 1;
      missedProbes.set(member.name, missed);
      return { ...member, isFull: status?.isFull ?? false, isDead: missed > MAX_MISSED_PROBES };
    });
    const members = await Promise.all(probes);
    this.#missedProbes = missedProbes;
    // This node was drained and may have been admitted since, or the metadata was restored.
    if (!missedProbes.has(this.#name)) await this.#register(parts);
    if (JSON.stringify(members) === JSON.stringify(parts.repairer.members)) return;
    parts.repairer.members = members;
    this.#nextScanAtMs = -Infinity;
    this.#wake.abort();
  }

  /** Tombstones and repairs take turns, so that no repair writes a block that was just deleted. */
  async #maintain(parts: Parts): Promise<void> {
    this.#wake = new AbortController();
    await this.#attempt("delete freed blocks", () =>
      parts.reclaimer.applyTombstones(this.#stopping.signal),
    );
    if (this.#store.dependencies.clock.now() >= this.#nextScanAtMs) await this.#scan(parts);
    await this.#repairQueued(parts);
  }

  /** Queues the blocks that need work, and a random sample of replicas for scrubbing. */
  async #scan({ files, repairer }: Parts): Promise<void> {
    const { clock, random } = this.#store.dependencies;
    const { graceMs } = this.#store.options;
    const { members } = repairer;
    await this.#attempt("list its directory", () => files.relist());
    const urgent = (await repairer.scan()).map((block) => [block, false] as const);
    this.#queue = new Map([...urgent, ...this.#queue]);
    // Scans are about `graceMs` apart, so each replica is picked about once per `scrubEveryMs`.
    const sample = files
      .blocks()
      .filter(() => random.next() < graceMs / this.#options.scrubEveryMs);
    this.#enqueue(sample, true);
    // If the membership changed during the scan, the next scan stays due.
    if (members === repairer.members) this.#nextScanAtMs = clock.now() + graceMs;
  }

  /** A block that fails does not delay the others. The last failure is thrown at the end. */
  async #repairQueued({ repairer }: Parts): Promise<void> {
    const { members } = repairer;
    let failure: unknown;
    for (const block of Array.from(this.#queue.keys())) {
      // After a membership change, other blocks may be more urgent.
      if (this.#stopping.signal.aborted || members !== repairer.members) break;
      const isSuspect = this.#queue.get(block) === true;
      this.#queue.delete(block);
      try {
        for (let steps = 0; await repairer.step(block, isSuspect); steps++) {
          if (steps === MAX_STEPS) throw new Error(`other nodes keep changing block ${block}`);
        }
      } catch (error) {
        failure = error;
        // `damaged` means that no replica has some chunk, so a retry is left to the next scan.
        if (!hasCode(error, "damaged")) this.#enqueue([block], isSuspect);
      }
    }
    if (failure) throw failure;
  }

  /**
   * Runs a task periodically until the node stops.
   *
   * @param wake Returns a signal that ends the pause early. It is ignored after a failure.
   */
  async #repeat(
    task: string,
    work: () => Promise<unknown>,
    wake?: () => AbortSignal,
  ): Promise<void> {
    const { signal } = this.#stopping;
    const intervalMs = this.#options.deadAfterMs / MAX_MISSED_PROBES;
    while (!signal.aborted) {
      await this.#attempt(task, work);
      const early = this.#failures.has(task) ? undefined : wake?.();
      await pause(this.#store.dependencies.clock, intervalMs, [signal, early]);
    }
  }

  /** Runs a task once, and records its outcome for `explain`. */
  async #attempt(task: string, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
      this.#failures.delete(task);
      this.#warned.delete(task);
    } catch (error) {
      this.#failures.set(task, messageOf(error));
      // Other failures, such as those during a failover, end without an operator.
      if (error instanceof FileSystemError || hasCode(error, "damaged")) this.#warn(task, error);
    }
    const problem = this.#parts?.files.problem;
    if (problem) this.#warn("store replicas", new Error(problem));
    else this.#warned.delete("store replicas");
  }

  #warn(task: string, err: unknown): void {
    if (this.#warned.has(task) || this.#stopping.signal.aborted) return;
    this.#warned.add(task);
    const message = `${this.#name} cannot ${task}: ${messageOf(err)}`;
    this.#emitWarning("QUORATE_STORAGE_NODE", message, { node: this.#name, task, err });
  }

  /** Retries a step of joining while the metadata store is unavailable, until the node stops. */
  async #retryJoin<T>(work: () => Promise<T>): Promise<T> {
    const { signal } = this.#stopping;
    for (;;) {
      try {
        return await work().finally(() => this.#failures.delete("join"));
      } catch (error) {
        if (signal.aborted || !hasCode(error, "unavailable", "unknown")) throw error;
        this.#failures.set("join", messageOf(error));
        await pause(this.#store.dependencies.clock, JOIN_RETRY_MS, [signal]);
      }
    }
  }
}
