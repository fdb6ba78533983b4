import { createKvClient, KvStateMachine, serveKv } from "@quorate/kv";
import { LocalLog } from "@quorate/replication";
import { type FileSystem, integerBetween, pause, pick, type Random } from "@quorate/runtime";
import {
  type NodeEnvironment,
  type SimulatedNode,
  type SimulationTarget,
  type SwarmContext,
  type SwarmRun,
  swarmTarget,
} from "@quorate/simulation";
import assert from "node:assert/strict";
import { hasCode } from "../src/dfs-error.ts";
import {
  createFileSystem,
  createStorageNode,
  type DistributedFileSystem,
  type StorageNode,
} from "../src/index.ts";
import { type Dependencies, Store } from "../src/store.ts";

/** Shorter than many faults last: writers are given up, and nodes taken for dead, that come back. */
const OPTIONS = {
  timeoutMs: 2_000,
  graceMs: 3_000,
  deadAfterMs: 3_000,
  scrubEveryMs: 6_000,
  blockBytes: 4_096,
  directory: "/blocks",
};
const MAX_BYTES = 20_000;
const FOLDERS = ["a", "b", "c"];

interface Machine {
  readonly node: StorageNode;
  readonly fs: DistributedFileSystem;
  readonly store: Store;
  readonly disk: FileSystem;
}

/** What a path may have: more than one after a change whose outcome is unknown. Undefined: no file. */
type Possible = readonly (string | undefined)[];

/**
 * Storage nodes, each with a client that writes, appends, cuts, removes and reads its files, and moves folders that all
 * share. The store of the names is one node that does not fail, over the same network: its own target has the rest.
 */
const target: SimulationTarget = swarmTarget<Machine>({
  name: "file-system",
  coverage: ["read", "refused", "in doubt", "moved", "drained"],
  clusterSizes: [3, 4, 5],
  durationMs: 15_000,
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
  readonly #names: SimulatedNode;
  #founded: Promise<unknown> | undefined;
  #isChecking = false;
  #waitsFor: string | undefined = "the end";

  constructor(context: SwarmContext<Machine>) {
    this.#context = context;
    this.#names = context.world.node("names", async (environment) => {
      const { transport, clock } = environment;
      await transport.start();
      serveKv(
        new LocalLog(new KvStateMachine(), { nodeId: "names" }, { clock }),
        transport,
        {},
        { clock },
      );
      const fs = createFileSystem(OPTIONS, worldOf(environment));
      for (const name of FOLDERS) await fs.makeFolder(`/tree/${name}`);
    });
  }

  async boot(environment: NodeEnvironment): Promise<Machine> {
    await (this.#founded ??= this.#names.start());
    await environment.transport.start();
    const world = worldOf(environment);
    const node = createStorageNode(OPTIONS, world);
    await node.start();
    const fs = createFileSystem(OPTIONS, world);
    this.#use(
      createFileSystem(OPTIONS, { ...world, kv: this.#stalling(world) }),
      environment,
    ).catch((error: unknown) => this.#context.world.fail(error));
    return { node, fs, store: new Store(OPTIONS, world), disk: environment.fileSystem };
  }

  startUsers(): void {}
  check(): void {}
  checkEnd(): void {}

  onStartFailed(_node: SimulatedNode, error: unknown): "retry" {
    if (hasCode(error, "wrong-folder")) throw error;
    return "retry";
  }

  describe({ node }: Machine): string {
    return [`waits for ${this.#waitsFor}`, ...node.explain()].join("; ");
  }

  isSettled(): boolean {
    const { nodes, nemesis, world } = this.#context;
    if (this.#waitsFor === "the end") {
      // A majority is no measure here: two nodes may have all copies of a block.
      world.network.heal();
      nemesis.heal(nodes);
      this.#waitsFor = "all nodes";
    }
    const machines = nodes.flatMap(({ instance }) => instance ?? []);
    if (this.#waitsFor && !this.#isChecking && machines.length === nodes.length) {
      this.#isChecking = true;
      this.#lookAtAll(machines)
        .then(
          (waitsFor) => (this.#waitsFor = waitsFor),
          (error: unknown) => hasCode(error, "unavailable", "unknown") || world.fail(error),
        )
        .finally(() => (this.#isChecking = false));
    }
    return this.#waitsFor === undefined;
  }

  async #use(fs: DistributedFileSystem, { clock, random }: NodeEnvironment): Promise<void> {
    const context = this.#context;
    let path = this.#newPath();
    while (!context.core) {
      const draw = random.next();
      try {
        if (draw < 0.15) path = this.#newPath();
        else if (draw < 0.7)
          await this.#change(fs, path, random, () => pause(clock, 500 * random.next(), []));
        else if (draw < 0.85) await this.#read(fs, path);
        else if (draw < 0.99) await this.#move(fs, random);
        else await fs.drain("n4").then(() => context.cover("drained"));
        context.operations++;
      } catch (error) {
        if (!hasCode(error, "unavailable", "unknown", "not-found", "invalid-path")) throw error;
        context.cover("refused");
        if (this.#files.get(path)!.length > 1) path = this.#newPath();
      }
      // All at the same moments, so that they meet.
      await pause(clock, 400 - (context.world.clock.now() % 400), []);
    }
  }

  /** A client whose changes are held up now and then, at any of its steps, until it is given up. */
  #stalling({ kv, clock, random }: NodeEnvironment & Dependencies): Dependencies["kv"] {
    let untilMs = -Infinity;
    return {
      range: (...args) => kv.range(...args),
      read: (...args) => kv.read(...args),
      transaction: async (...args) => {
        if (!this.#context.core && random.next() < 0.005)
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
    random: Random,
    dawdle: () => Promise<void>,
  ): Promise<void> {
    const [before] = this.#files.get(path)!;
    const added = "".padEnd(integerBetween(random, 0, MAX_BYTES), `${random.next()}`);
    const content = async function* (): AsyncGenerator<string> {
      yield added;
      await dawdle();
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
    this.#files.set(path, [before, after]);
    await change().catch((error: unknown) => {
      if (!hasCode(error, "unknown")) this.#files.set(path, [before]);
      throw error;
    });
    this.#files.set(path, [after]);
  }

  async #read(fs: DistributedFileSystem, path: string): Promise<void> {
    const possible = this.#files.get(path)!;
    const found = await fs.readFile(path).then(String, (error: unknown) => {
      if (hasCode(error, "not-found")) return undefined;
      // While faults last, a disk may fail a read and do the next.
      if (hasCode(error, "damaged") && !this.#isChecking) return possible[0];
      throw error;
    });
    assert(possible.includes(found), `${path} is not as it was written`);
    this.#context.cover(possible.length > 1 ? "in doubt" : "read");
  }

  async #move(fs: DistributedFileSystem, random: Random): Promise<void> {
    const paths = await treeOf(fs, "/tree");
    const from = pick(random, paths.length > 1 ? paths.slice(1) : paths);
    await fs.rename(from, `${pick(random, paths)}/${from.at(-1)}`);
    this.#context.cover("moved");
  }

  /** Says what is not yet as it has to become. */
  async #lookAtAll(machines: readonly Machine[]): Promise<string | undefined> {
    const [{ fs, store }] = machines as [Machine];
    if ((await store.uploads.count()) + (await store.trash.count()) > 0)
      return "what was removed to be freed";
    const { blocks, missing, tooFew, corrupt } = await fs.health();
    if (missing + tooFew + corrupt > 0)
      return `repairs: ${missing} missing, ${tooFew} too few, ${corrupt} corrupt`;
    let surplus = 0;
    for await (const { value } of store.blocks.all()) surplus -= value.wanted;
    for (const { disk } of machines) surplus += (await disk.list(OPTIONS.directory)).length - 1;
    if (surplus !== 0) return `${surplus} files to go`;
    const used = [...this.#files.keys()].map(async (path) => {
      await this.#read(fs, path);
      return (await fs.status(path))
        ? (await fs.blocks(path)).filter(({ nodes }) => nodes.length > 0)
        : [];
    });
    if ((await Promise.all(used)).flat().length !== blocks) return "blocks of no file to go";
    return (await treeOf(fs, "/tree")).length === 1 + FOLDERS.length
      ? undefined
      : "each folder to be there once";
  }
}

function worldOf(environment: NodeEnvironment): NodeEnvironment & Dependencies {
  return {
    ...environment,
    kv: createKvClient({ nodes: ["names"], timeoutMs: 2_000 }, environment),
  };
}

async function treeOf(fs: DistributedFileSystem, path: string): Promise<string[]> {
  const paths = [path];
  for await (const { name } of fs.list(path)) paths.push(...(await treeOf(fs, `${path}/${name}`)));
  return paths;
}
