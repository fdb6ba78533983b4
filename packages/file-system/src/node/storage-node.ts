import type { Compare } from "@quorate/kv";
import {
  CleanupStack,
  type FileSystem,
  makeDurableDirectory,
  pause,
  systemFileSystem,
} from "@quorate/runtime";
import { lockFolder } from "@quorate/runtime/folder-lock";
import { DfsError, hasCode, requireWhole } from "../dfs-error.ts";
import { decodeRequest, NodeCalls, type NodeStatus, protocolOf } from "../node-calls.ts";
import { type Dependencies, type SharedOptions, Store } from "../store.ts";
import { BlockFiles } from "./block-files.ts";
import { Collector } from "./collector.ts";
import { Repairer } from "./repairer.ts";

export interface StorageNodeOptions extends SharedOptions {
  /** Where it keeps blocks; made when it does not exist. */
  readonly directory: string;
  /** Of its machine, for whoever brings work to the data. @default its name on the transport */
  readonly host?: string;
  /** What fails together, as a rack does. Copies go to different ones where they can. @default its host */
  readonly zone?: string;
  /** The copies of a node that is silent for so long are made anew. @default 60_000 */
  readonly deadAfterMs?: number;
  /** How often each copy is read and checked, on average. @default a week */
  readonly scrubEveryMs?: number;
}

export interface StorageNodeDependencies extends Dependencies {
  /** @default systemFileSystem, on which the folder is locked */
  readonly fileSystem?: FileSystem;
}

const FORMAT = 1;
const MARK = "blocks-of-";
/** So often a node is asked in vain before it is dead. Who is held up himself asks less often, and takes nobody for dead by that. */
const UNANSWERED = 6;
const JOIN_AGAIN_MS = 200;
/** For one block at a time; it is looked at again later. */
const MAX_STEPS = 8;
const NOTHING = new Uint8Array(0);

/** Makes a node that keeps blocks, under the name of its transport. `start` lets it join. */
export function createStorageNode(
  options: StorageNodeOptions,
  dependencies: StorageNodeDependencies,
): StorageNode {
  return new StorageNode(options, dependencies);
}

export class StorageNode implements AsyncDisposable {
  readonly #options: Required<Omit<StorageNodeOptions, keyof SharedOptions>>;
  readonly #name: string;
  readonly #store: Store;
  readonly #calls: NodeCalls;
  readonly #fileSystem: FileSystem;
  readonly #stopping = new AbortController();
  readonly #cleanup = new CleanupStack();
  /** By node: how often in a row it has not answered. */
  #silences = new Map<string, number>();
  /** Blocks to look at, and whether this node's copy is to be checked. */
  #due = new Map<string, boolean>();
  #surveyAtMs = -Infinity;
  #hurry = new AbortController();
  /** By what it was doing. */
  readonly #troubles = new Map<string, string>();
  #starting: Promise<void> | undefined;

  constructor(options: StorageNodeOptions, dependencies: StorageNodeDependencies) {
    this.#name = dependencies.transport.nodeId;
    const {
      directory,
      host = this.#name,
      zone = host,
      deadAfterMs = 60_000,
      scrubEveryMs = 604_800_000,
    } = options;
    if (!directory) throw new DfsError("invalid-option", "a storage node needs a directory");
    requireWhole("deadAfterMs", deadAfterMs, 1);
    requireWhole("scrubEveryMs", scrubEveryMs, 1);
    this.#options = { directory, host, zone, deadAfterMs, scrubEveryMs };
    this.#store = new Store(options, dependencies);
    this.#calls = new NodeCalls(this.#store);
    this.#fileSystem = dependencies.fileSystem ?? systemFileSystem;
  }

  /**
   * Resolves when it takes blocks. It waits for the store of the names until it is stopped.
   *
   * @throws {DfsError} `wrong-folder`; {FileSystemError} `in-use`.
   */
  start(): Promise<void> {
    return (this.#starting ??= this.#start().catch(async (error: unknown) => {
      await this.#cleanup.run();
      throw error;
    }));
  }

  /** In words: what it cannot do at the moment. Empty when all is well. */
  explain(): string[] {
    const silent = [...this.#silences]
      .filter(([, count]) => count > 0)
      .map(([name]) => `${name} does not answer`);
    return [...[...this.#troubles].map(([what, why]) => `it cannot ${what}: ${why}`), ...silent];
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await this.#starting?.catch(() => {}); // it was told to whoever started it
    await this.#cleanup.run();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  async #start(): Promise<void> {
    const [store, fileSystem, { directory }, { signal }] = [
      this.#store,
      this.#fileSystem,
      this.#options,
      this.#stopping,
    ];
    const { clock, transport } = store.world;
    await makeDurableDirectory(fileSystem, directory);
    const lock = fileSystem === systemFileSystem ? await lockFolder(directory) : undefined;
    this.#cleanup.add(() => lock?.[Symbol.asyncDispose]());
    const files = new BlockFiles(directory, await fileSystem.list(directory), fileSystem, clock);
    this.#cleanup.add(() => files.closeAll());
    const repairer = new Repairer(store, this.#calls, files);
    const collector = new Collector(store, this.#calls);

    const isOurs = await this.#insist(() => this.#identify(files));
    this.#cleanup.add(
      transport.onRequest(protocolOf(store), (_, message) =>
        this.#answer(message, files, repairer),
      ),
    );
    await this.#insist(() => this.#register(isOurs));
    const isFirst = (): boolean =>
      repairer.members.find(({ isDead }) => !isDead)?.name === this.#name;
    const loops = Promise.all([
      this.#repeat("see the other nodes", () => this.#watch(repairer, isOurs)),
      this.#repeat("free what was removed", async () => isFirst() && collector.collect(signal)),
      this.#repeat(
        "repair all blocks",
        () => this.#repair(repairer, files, isOurs),
        () => this.#hurry.signal,
      ),
    ]);
    this.#cleanup.add(() => loops);
  }

  /** Marks the folder as this node's in this file system, and refuses any other. */
  async #identify(files: BlockFiles): Promise<Compare> {
    const [store, { directory }] = [this.#store, this.#options];
    const found = (await this.#fileSystem.list(directory)).find((name) => name.startsWith(MARK));
    const isEmpty = found === undefined && files.tokens.size === 0;
    if (isEmpty)
      await store.commit(
        [store.identity.lacksAll("")],
        [store.identity.put(store.drawId(), { format: FORMAT })],
      );
    for await (const { name, value } of store.identity.all()) {
      const mark = `${MARK}${encodeURIComponent(this.#name)}-in-${name}`;
      if (value.format !== FORMAT)
        throw new DfsError(
          "wrong-folder",
          `the names are of a later version, in format ${value.format}`,
        );
      if (isEmpty)
        await (await this.#fileSystem.open(`${directory}/${mark}`, { create: "new" })).close();
      else if (found !== mark) break;
      await this.#fileSystem.syncDirectory(directory);
      return store.identity.has(name);
    }
    throw new DfsError(
      "wrong-folder",
      `${directory} is not of the node ${this.#name} in this file system, or the store has lost the names`,
    );
  }

  async #register(isOurs: Compare): Promise<void> {
    const { host, zone } = this.#options;
    const store = this.#store;
    await store.commit(
      [isOurs, store.draining.lacks(this.#name)],
      [store.nodes.put(this.#name, { host, zone })],
    );
  }

  async #answer(message: Uint8Array, files: BlockFiles, repairer: Repairer): Promise<Uint8Array> {
    const [request, bytes] = decodeRequest(message);
    switch (request.kind) {
      case "status":
        return Buffer.from(JSON.stringify({ isFull: files.isFull } satisfies NodeStatus));
      case "read":
        return files.read(request, request.chunk, request.chunks);
      case "write":
        await files.write(request, { chunk: request.chunk, bytes }, request.isLast);
        break;
      case "fetch":
        await repairer.fetch(request, request.from);
        break;
      case "verify":
        if (await files.isSound(request, request.length)) break;
        this.#lookAt([request.block], true);
        throw new Error("its copy is damaged");
      case "look":
        this.#lookAt(request.blocks, request.isSuspect);
        this.#hurry.abort();
    }
    return NOTHING;
  }

  #lookAt(blocks: Iterable<string>, isSuspect = false): void {
    for (const block of blocks)
      if (isSuspect || !this.#due.has(block)) this.#due.set(block, isSuspect);
  }

  async #watch(repairer: Repairer, isOurs: Compare): Promise<void> {
    const silences = new Map<string, number>();
    const asked = (await this.#store.members()).map(async (member) => {
      const status = await this.#calls.statusOf(member.name);
      const silence = status ? 0 : (this.#silences.get(member.name) ?? 0) + 1;
      silences.set(member.name, silence);
      return { ...member, ...status, isDead: silence > UNANSWERED };
    });
    const members = await Promise.all(asked);
    this.#silences = silences;
    // It was drained, and may have been admitted since.
    if (!silences.has(this.#name)) await this.#register(isOurs);
    if (JSON.stringify(members) === JSON.stringify(repairer.members)) return;
    repairer.members = members;
    this.#surveyAtMs = -Infinity;
    this.#hurry.abort();
  }

  async #repair(repairer: Repairer, files: BlockFiles, isOurs: Compare): Promise<void> {
    const { clock, random } = this.#store.world;
    const { graceMs } = this.#store.options;
    this.#hurry = new AbortController();
    if (clock.now() >= this.#surveyAtMs) {
      const { members } = repairer;
      const urgent = (await repairer.survey()).map((block) => [block, false] as const);
      this.#due = new Map([...urgent, ...this.#due]);
      this.#lookAt(
        [...files.tokens.keys()].filter(() => random.next() < graceMs / this.#options.scrubEveryMs),
        true,
      );
      if (members === repairer.members) this.#surveyAtMs = clock.now() + graceMs;
    }
    const { members } = repairer;
    let failure: unknown;
    for (const block of [...this.#due.keys()]) {
      // When another node has died, other blocks may be more urgent.
      if (this.#stopping.signal.aborted || members !== repairer.members) break;
      const isSuspect = this.#due.get(block)!;
      this.#due.delete(block);
      try {
        for (let steps = 0; await repairer.tend(block, isSuspect, isOurs); steps++) {
          if (steps === MAX_STEPS) throw new Error(`others keep changing block ${block}`);
        }
      } catch (error) {
        failure = error;
        if (!hasCode(error, "damaged")) this.#lookAt([block], isSuspect);
      }
    }
    if (failure) throw failure;
  }

  /** Until the node stops. @param hurry ends a pause, but for one after a failure */
  async #repeat(
    what: string,
    work: () => Promise<unknown>,
    hurry?: () => AbortSignal,
  ): Promise<void> {
    const { signal } = this.#stopping;
    while (!signal.aborted) {
      await work().then(
        () => this.#troubles.delete(what),
        ({ message }: Error) => this.#troubles.set(what, message),
      );
      const sooner = this.#troubles.has(what) ? undefined : hurry?.();
      await pause(this.#store.world.clock, this.#options.deadAfterMs / UNANSWERED, [
        signal,
        sooner,
      ]);
    }
  }

  async #insist<T>(work: () => Promise<T>): Promise<T> {
    const { signal } = this.#stopping;
    for (;;) {
      try {
        return await work().finally(() => this.#troubles.delete("join"));
      } catch (error) {
        if (signal.aborted || !hasCode(error, "unavailable", "unknown")) throw error;
        this.#troubles.set("join", (error as Error).message);
        await pause(this.#store.world.clock, JOIN_AGAIN_MS, [signal]);
      }
    }
  }
}
