import { createKvClient, KvStateMachine, serveKv } from "@quorate/kv";
import { LocalLog } from "@quorate/replication";
import { FileSystemError, integerBetween, pause, pick, type Random } from "@quorate/runtime";
import {
  isDiskError,
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import assert from "node:assert/strict";
import { CHECKSUM_BYTES } from "../src/chunks.ts";
import { uploadOf } from "../src/core/entries.ts";
import { hasCode } from "../src/dfs-error.ts";
import { createFileSystem, createStorageNode, type DistributedFileSystem } from "../src/index.ts";
import { fileAt, Names } from "../src/names.ts";
import { type Dependencies, Store } from "../src/store.ts";
import { encryptedDisk } from "./encrypted-disk.ts";
import { checkHealth } from "./health-oracle.ts";
import { type Machine, OPTIONS, pendingMaintenance, replicasOn } from "./machine.ts";
import { type Backup, restoreAndCheck, takeBackup } from "./restore.ts";

const DURATION_MS = 15_000;
const MAX_BYTES = 20_000;
const DIRECTORIES = ["a", "b", "c"];
const DRAINED_NODE = "n4";

/** The contents that a path may have: several after an unknown outcome. `undefined` is no file. */
type Possible = readonly (string | undefined)[];

/**
 * Storage nodes, each with a client that writes, appends to, truncates, removes and reads its own
 * files, and moves shared directories. Some runs have encrypted disks, and some end by restoring older
 * metadata. The metadata store is one node that never fails, because `kv` has its own target.
 */
const target: SimulationTarget = swarmTarget<Machine>({
  name: "file-system",
  coverage: [
    "read",
    "read after removal",
    "rejected",
    "in doubt",
    "moved",
    "drained",
    "data corrupted",
    "key slots corrupted",
    "replica deleted",
    "replica gone before its corruption",
    "absent replicas reported",
    "re-registered",
    "orphan retained",
  ],
  clusterSizes: [3, 4, 5],
  durationMs: DURATION_MS,
  faults: [
    "crash",
    "kill",
    "pause",
    "partition",
    "clog",
    "disconnect",
    "clock-jump",
    "clock-rate",
    "disk-full",
    "disk-errors",
    "bit-rot",
    "wipe",
  ],
  damagedNodes: () => 1,
  begin: (context) => new FilesRun(context),
});
export default target;

class FilesRun implements SwarmRun<Machine> {
  readonly #context: SwarmContext<Machine>;
  readonly #files = new Map<string, Possible>();
  /** Uploads that were seen in a file. Their replicas must be collected without a purge. */
  readonly #published = new Set<string>();
  readonly #metadata: SimulatedNode<Dependencies>;
  readonly #isEncrypted: boolean;
  readonly #restores: boolean;
  #backup: Backup | undefined;
  #metadataStarted: Promise<unknown> | undefined;
  #checks = 0;
  #isHealed = false;
  #isChecking = false;
  #waitsFor: string | undefined = "all nodes";

  constructor(context: SwarmContext<Machine>) {
    this.#context = context;
    this.#isEncrypted = context.random.next() < 0.3;
    this.#restores = context.random.next() < 0.4;
    this.#metadata = context.world.node("metadata", async (environment) => {
      const { transport, clock, random } = environment;
      await transport.start();
      const log = new LocalLog(new KvStateMachine(), { nodeId: "metadata" }, { clock, random });
      serveKv(log, transport, {}, { clock });
      const dependencies = dependenciesOf(environment);
      const fs = createFileSystem(OPTIONS, dependencies);
      for (const name of DIRECTORIES) await fs.makeDirectory(`/tree/${name}`);
      clock.setTimer(integerBetween(random, 3_000, DURATION_MS), () => {
        takeBackup(dependencies).then(
          (backup) => (this.#backup = backup),
          () => {}, // The run then ends without a restore.
        );
      });
      return dependencies;
    });
  }

  /** Reads the metadata without crossing the faulty network. */
  get #store(): Store {
    return new Store(OPTIONS, this.#metadata.instance!);
  }

  async boot(environment: NodeEnvironment): Promise<Machine> {
    await (this.#metadataStarted ??= this.#metadata.start());
    await environment.transport.start();
    const dependencies = dependenciesOf(environment);
    const { fileSystem } = environment;
    const disk = this.#isEncrypted ? encryptedDisk(fileSystem) : fileSystem;
    const node = createStorageNode(OPTIONS, { ...dependencies, fileSystem: disk, warn: () => {} });
    await node.start();
    const client = createFileSystem(OPTIONS, { ...dependencies, kv: this.#stalling(dependencies) });
    const store = new Store(OPTIONS, dependencies);
    this.#runClient(client, environment).catch((error: unknown) => this.#context.world.fail(error));
    this.#checkHealth(client, environment).catch((error: unknown) =>
      this.#context.world.fail(error),
    );
    return {
      name: environment.name,
      node,
      fs: createFileSystem(OPTIONS, dependencies),
      store,
      disk,
    };
  }

  startUsers(): void {}

  check(): void {
    if (this.#context.core || ++this.#checks % 8 !== 0) return;
    const recordPublished = async (): Promise<void> => {
      for await (const { value } of this.#store.entries.all())
        for (const { upload } of value.pieces) if (upload) this.#published.add(upload);
    };
    recordPublished().catch(() => {}); // The next check reads them again.
  }

  async checkEnd(): Promise<void> {
    if (this.#restores && this.#backup)
      await restoreAndCheck(this.#context, this.#metadata.instance!, this.#backup);
  }

  onStartFailed(_node: SimulatedNode, error: unknown): "retry" {
    if (hasCode(error, "wrong-folder")) throw error;
    return "retry";
  }

  describe({ node }: Machine): string {
    return [`waits for ${this.#waitsFor}`, ...node.explain()].join("; ");
  }

  isSettled(): boolean {
    const { nodes, nemesis, world } = this.#context;
    if (!this.#isHealed) {
      // Healing a majority is not enough here, because two nodes may hold all replicas of a block.
      world.network.heal();
      nemesis.heal(nodes);
      this.#isHealed = true;
    }
    const machines = nodes.flatMap(({ instance }) => instance ?? []);
    if (this.#waitsFor && !this.#isChecking && machines.length === nodes.length) {
      this.#isChecking = true;
      this.#checkFinalState(machines)
        .then(
          (waitsFor) => (this.#waitsFor = waitsFor),
          (error: unknown) => hasCode(error, "unavailable", "unknown") || world.fail(error),
        )
        .finally(() => (this.#isChecking = false));
    }
    return this.#waitsFor === undefined;
  }

  async #runClient(fs: DistributedFileSystem, environment: NodeEnvironment): Promise<void> {
    const { clock, random } = environment;
    const context = this.#context;
    let path = this.#newPath();
    while (!context.core) {
      const roll = random.next();
      try {
        if (roll < 0.15) path = this.#newPath();
        else if (roll < 0.7) await this.#change(fs, path, environment);
        else if (roll < 0.76) await this.#read(fs, path);
        else if (roll < 0.79) await fs.purgeOrphans();
        else if (roll < (this.#isEncrypted ? 0.94 : 0.85))
          await this.#corruptAndRead(fs, path, environment);
        else if (roll < 0.99) await this.#move(fs, random);
        else await fs.drain(DRAINED_NODE).then(() => context.cover("drained"));
        context.operations++;
      } catch (error) {
        if (!hasCode(error, "unavailable", "unknown", "not-found", "invalid-path")) throw error;
        context.cover("rejected");
        if (this.#files.get(path)!.length > 1) path = this.#newPath();
      }
      // All clients act at the same instants, so that their changes conflict.
      await pause(clock, 400 - (context.world.clock.now() % 400), []);
    }
  }

  async #checkHealth(fs: DistributedFileSystem, environment: NodeEnvironment): Promise<void> {
    if (await checkHealth(fs, this.#store, environment))
      this.#context.cover("absent replicas reported");
  }

  /** Occasionally delays a client's transactions, at any step, until its upload is aborted. */
  #stalling({ kv, clock, random }: NodeEnvironment & Dependencies): Dependencies["kv"] {
    let untilMs = -Infinity;
    return {
      range: (...args) => kv.range(...args),
      read: (...args) => kv.read(...args),
      transaction: async (...args) => {
        const publishes = args[0].success?.at(-1)?.kind === "delete";
        if (!this.#context.core && random.next() < (publishes ? 0.02 : 0.003))
          untilMs = clock.now() + 3 * OPTIONS.graceMs;
        if (untilMs > clock.now()) await pause(clock, untilMs - clock.now(), []);
        return kv.transaction(...args);
      },
    };
  }

  #newPath(): string {
    const path = `/files/${this.#files.size}/data`;
    this.#files.set(path, [undefined]);
    return path;
  }

  async #change(
    fs: DistributedFileSystem,
    path: string,
    environment: NodeEnvironment,
  ): Promise<void> {
    const { clock, random } = environment;
    const [before] = this.#files.get(path)!;
    const added = "".padEnd(integerBetween(random, 0, MAX_BYTES), `${random.next()}`);
    const content = async function* (): AsyncGenerator<string> {
      yield added;
      await pause(clock, 500 * random.next(), []);
    };
    const length = integerBetween(random, 0, before?.length ?? 0);
    const changes: readonly (readonly [string | undefined, () => Promise<unknown>])[] = [
      [added, () => fs.writeFile(path, content())],
      [before + added, () => fs.append(path, content())],
      [before?.slice(0, length), () => fs.truncate(path, length)],
      [before, () => fs.setCopies(path, pick(random, [2, 3]))],
      [undefined, () => fs.remove(path.slice(0, path.lastIndexOf("/")), { recursive: true })],
    ];
    const [after, change] = before === undefined ? changes[0]! : pick(random, changes);
    if (before !== undefined && random.next() < 0.3)
      await this.#readLater(fs, path, before, environment);
    this.#files.set(path, [before, after]);
    await change().catch((error: unknown) => {
      if (!hasCode(error, "unknown")) this.#files.set(path, [before]);
      throw error;
    });
    this.#files.set(path, [after]);
  }

  /** Opens a file now, and checks late in the grace period that this version is still readable. */
  async #readLater(
    fs: DistributedFileSystem,
    path: string,
    expected: string,
    { clock }: NodeEnvironment,
  ): Promise<void> {
    const { world } = this.#context;
    // The collector's clock may run up to 20% fast.
    const deadlineMs = world.clock.now() + 0.8 * OPTIONS.graceMs;
    const file = await fs.open(path);
    const read = async (): Promise<void> => {
      let found = "";
      for await (const part of file.read()) found += String(part);
      assert(found === expected, `an open version of ${path} has changed`);
      if (this.#files.get(path)![0] === undefined) this.#context.cover("read after removal");
    };
    clock.setTimer(0.6 * OPTIONS.graceMs, () => {
      read().catch((error: unknown) => {
        if (hasCode(error, "not-found") && world.clock.now() > deadlineMs) return;
        if (!hasCode(error, "unavailable", "damaged")) world.fail(error);
      });
    });
  }

  async #read(fs: DistributedFileSystem, path: string): Promise<void> {
    const possible = this.#files.get(path)!;
    const found = await fs.readFile(path).then(String, (error: unknown) => {
      if (hasCode(error, "not-found")) return undefined;
      // During the fault period, a disk may fail one read and succeed at the next.
      if (hasCode(error, "damaged") && !this.#isChecking) return possible[0];
      throw error;
    });
    assert(possible.includes(found), `${path} differs from what was written`);
    this.#context.cover(possible.length > 1 ? "in doubt" : "read");
  }

  async #move(fs: DistributedFileSystem, random: Random): Promise<void> {
    const paths = await treeOf(fs, "/tree");
    const from = pick(random, paths.length > 1 ? paths.slice(1) : paths);
    await fs.rename(from, `${pick(random, paths)}/${from.at(-1)}`);
    this.#context.cover("moved");
  }

  /**
   * Corrupts or deletes a local replica of the file at `path`, and reads the file. On an encrypted
   * disk, this hits the key slots. `bit-rot` alone rarely hits a replica that is then read.
   */
  async #corruptAndRead(
    fs: DistributedFileSystem,
    path: string,
    environment: NodeEnvironment,
  ): Promise<void> {
    const { name, fileSystem, random } = environment;
    const { pieces } = fileAt(await new Names(this.#store).find(path));
    try {
      const replicas = (await replicasOn(fileSystem)).filter(({ block }) =>
        pieces.some(({ upload }) => upload === uploadOf(block)),
      );
      if (replicas.length === 0 || !this.#context.world.faultAtlas.mayDamage(name)) return;
      const { block, token } = pick(random, replicas);
      const replicaPath = `${OPTIONS.directory}/${block}.${token}`;
      if (random.next() < 0.3) {
        await fileSystem.remove(replicaPath);
        this.#context.cover("replica deleted");
        await this.#checkHealth(fs, environment);
      }
      const file = await fileSystem.open(replicaPath);
      try {
        await file.writeDurably(Buffer.from("x"), CHECKSUM_BYTES);
      } finally {
        await file.close();
      }
      this.#context.cover(this.#isEncrypted ? "key slots corrupted" : "data corrupted");
    } catch (error) {
      // The replica may have been removed since it was listed, above or by the node.
      const isRemoved = error instanceof FileSystemError && error.code === "not-found";
      if (isRemoved) this.#context.cover("replica gone before its corruption");
      else if (!isDiskError(error)) throw error;
    }
    await this.#read(fs, path);
  }

  /** Returns what the run is still waiting for, or `undefined` if the final state is correct. */
  async #checkFinalState(machines: readonly Machine[]): Promise<string | undefined> {
    const [{ fs, store }] = machines as [Machine];
    const pending = await pendingMaintenance(machines);
    if (pending) return pending;
    const { blocks, missing, underReplicated, corrupt } = await fs.health();
    if (missing + underReplicated + corrupt > 0)
      return `repairs: ${missing} missing, ${underReplicated} too few, ${corrupt} corrupt`;
    const used = [...this.#files.keys()].map(async (path) => {
      await this.#read(fs, path);
      if (!(await fs.status(path))) return [];
      return (await fs.blocks(path)).filter(({ nodes }) => nodes.length > 0);
    });
    if ((await Promise.all(used)).flat().length !== blocks) return "unused blocks to be freed";
    for (const { name, disk } of machines) {
      // A drained node gets no tombstones. A writer that dies after an abort leaves orphans too.
      if (name === DRAINED_NODE && (await store.draining.get(name)).value) continue;
      for (const { block } of await replicasOn(disk)) {
        if ((await store.blocks.get(block)).value) continue;
        if (this.#published.has(uploadOf(block))) return `${name} to delete the block ${block}`;
        await fs.purgeOrphans();
        return `${name} to purge the orphan ${block}`;
      }
    }
    const isTreeWhole = (await treeOf(fs, "/tree")).length === 1 + DIRECTORIES.length;
    return isTreeWhole ? undefined : "each directory to exist exactly once";
  }
}

function dependenciesOf(environment: NodeEnvironment): NodeEnvironment & Dependencies {
  const kv = createKvClient({ nodes: ["metadata"], timeoutMs: 2_000 }, environment);
  return { ...environment, kv };
}

async function treeOf(fs: DistributedFileSystem, path: string): Promise<string[]> {
  const paths = [path];
  for await (const { name } of fs.list(path)) paths.push(...(await treeOf(fs, `${path}/${name}`)));
  return paths;
}
