import { mkdtempSync, readFileSync, realpathSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { documentedEntryPoints } from "@quorate/packaging/entry-points";
import { publicPackages } from "@quorate/packaging/workspace";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { AppCompiler, PackageStore } from "../src/only-dependency.ts";

const PACKAGES = [
  "consistent-hashing",
  "distributed-lock",
  "kv",
  "load-balancer",
  "mapreduce",
  "message-queue",
  "paxos",
  "raft",
  "stream",
  "transport",
  "zab",
];

/** The optional peers that an entry point is written for. It must compile without all others. */
const PEERS = {
  "@quorate/distributed-lock/etcd": "etcd3",
  "@quorate/distributed-lock/quorate": "@quorate/kv",
  "@quorate/kv/mapreduce": "@quorate/mapreduce",
  "@quorate/kv/stream": "@quorate/stream",
  "@quorate/load-balancer/http": "undici",
  "@quorate/load-balancer/undici": "undici",
  "@quorate/mapreduce/parquet": "hyparquet-writer",
  "@quorate/stream/kafka": "@platformatic/kafka",
  "@quorate/stream/postgres": "pg",
  "@quorate/stream/websocket": "ws",
};

/** Results whose types are not exported. */
const OMITTED = new Set([
  // These expose another package. An app that uses them depends on that package too.
  "createMessageQueue.raft",
  "startKvNode.log",
  "startKvNode.transport",
  // Only the library uses these members of the objects that an app passes to it.
  "KvStateMachine.durable",
  ...["changes", "get", "range", "rangeAt", "rangeDown", "records", "sweep", "view"].map(
    (name) => `LmdbEngine.${name}`,
  ),
  "LogRegisterStorage.keys",
  "LogRegisterStorage.load",
  "LogRegisterStorage.persist",
  "LogRegisterStorage.read",
  "LogWalStorage.load",
  "LogWalStorage.persist",
  "LogWalStorage.read",
  "LogWalStorage.snapshots",
  "MemoryDisk.create",
  "MemoryDisk.open",
  "WalStorage.load",
  "WalStorage.persist",
  "WalStorage.read",
  "WalStorage.snapshots",
  "WalSynodStorage.load",
  "WalSynodStorage.persist",
  "averageByKey.sources",
  "createPipeline.graph",
  "csvFiles.csv",
  "defineJob.sources",
  "lmdbState.open",
  "memoryCheckpoints.open",
  "parquetFiles.csv",
  "postgresCheckpoints.open",
  "savepointDirectory.open",
  // Its type argument cannot be inferred, so the test of `replicate()` below calls it.
  "connect",
]);

const scratch = realpathSync(mkdtempSync(join(tmpdir(), "quorate-only-dependency-")));
const store = new PackageStore(scratch);
const compiler = new AppCompiler();
afterAll(() => {
  compiler[Symbol.dispose]();
  rmSync(scratch, { recursive: true });
});

describe.each(publicPackages().filter(({ name }) => PACKAGES.includes(name)))(
  "an app whose only dependency is $name",
  (dependency) => {
    const list = join(import.meta.dirname, `public-api/${dependency.name}.txt`);
    const documented = readFileSync(list, "utf8").split("\n");
    let app;
    beforeAll(async () => void (app = await store.createApp(dependency)));

    it.each(documentedEntryPoints(dependency.folder).map(({ importPath }) => importPath))(
      "compiles and exports the results of %s",
      (importPath) => {
        const isWanted = (path) =>
          documented.includes(`${importPath} ${path.split(".")[0]}`) && !OMITTED.has(path);
        const program = compiler.programFor(app, importPath, isWanted);
        expect(program).toContain("export const");
        const missingPeer = `Cannot find module '${PEERS[importPath]}`;
        const errors = compiler
          .errorsOf(app, program)
          .filter((error) => !error.includes(missingPeer));
        expect(errors).toEqual([]);
      },
    );

    if (!["paxos", "raft", "zab"].includes(dependency.name)) return;
    it("exports a definition, and the node and client that are typed by it", () => {
      const program = `
        import { connect, defineState, replicate } from "${dependency.manifest.name}";
        export const counter = defineState({
          state: { count: 0 },
          actions: { add: (state, amount: number) => (state.count += amount) },
          queries: { count: (state) => state.count },
        });
        declare const options: Parameters<typeof connect>[0];
        declare const nodeOptions: { listen: string; peers: string[]; directory: string };
        export const node = await replicate({ ...counter, ...nodeOptions });
        export const client = await connect<typeof counter>(options);
        export const { actions, queries } = client;
        export const results = [node.actions, node.status(), node.metrics(), client.metrics()] as const;`;
      expect(compiler.errorsOf(app, program)).toEqual([]);
      // The compiler is shared, so this shows that it does not check an earlier program.
      expect(compiler.errorsOf(app, `${program} node.actions.add("1");`)).toEqual([
        expect.stringContaining("main.ts TS2345"),
      ]);
    });
  },
);
