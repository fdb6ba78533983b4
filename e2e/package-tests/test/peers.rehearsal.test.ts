import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ROOT } from "@quorate/packaging/workspace";
import { afterAll, beforeAll, expect, it } from "vitest";
import { packAllInOne } from "../src/all-in-one.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { WorkspaceCopy } from "../src/workspace-copy.ts";

const TIMEOUT_MS = 1_200_000;
const read = (path) => JSON.parse(readFileSync(path, "utf8"));
const PEERS = [...Object.keys(read(join(ROOT, "package.json")).peerDependencies), "undici"];
const OUTDATED = [
  "@platformatic/kafka@1.11",
  "esbuild@0.21",
  "hyparquet@1.31.0",
  "lmdb@2",
  "pg@7",
  "vitest@2",
  "ws@7",
];

/** Quorate has its own copy of these, and its public API accepts objects of the app's copy. */
const SHARED = ["fastify", "pino", "undici"];
const USES_SHARED = `
import assert from "node:assert/strict";
import fastify from "fastify";
import { pino } from "pino";
import { Agent, fetch, interceptors } from "undici";
import { createLoadBalancer } from "quorate/load-balancer";
import { createProxyHandler, fastifyProxy } from "quorate/load-balancer/http";
import { balance, createBalancedDispatcher } from "quorate/load-balancer/undici";
import { setLogger } from "quorate/runtime";

const balancerOf = async (server) =>
  createLoadBalancer({ endpoints: [await server.listen({ host: "127.0.0.1", port: 0 })] });
let requests = 0;
const backend = fastify().get("/", (_, reply) => reply.code(++requests % 2 ? 429 : 200).send());
const proxy = fastify().register(fastifyProxy(createProxyHandler(await balancerOf(backend))));
const balancer = await balancerOf(proxy);
for (const base of [createBalancedDispatcher(balancer, { origins: ["http://orders"] }), new Agent().compose(balance(balancer, { origins: ["http://orders"] }))]) {
  const dispatcher = base.compose(interceptors.retry({ minTimeout: 1 }));
  assert.equal((await fetch("http://orders/", { dispatcher })).status, 200);
}

const logged = new Promise((write) => setLogger(pino({}, { write })));
const invalid = createLoadBalancer({ endpoints: [{ id: "a", host: "127.0.0.1/a", port: 1 }] });
await assert.rejects(fetch("http://orders/", { dispatcher: createBalancedDispatcher(invalid, { origins: ["http://orders"] }) }));
assert.equal(JSON.parse(await logged).code, "QUORATE_ENDPOINT_ADDRESS");
process.exit();
`;

let directory;
let tarball;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "quorate-peers-"));
  tarball = packAllInOne(directory);
}, TIMEOUT_MS);
afterAll(() => rmSync(directory, { recursive: true, force: true }), TIMEOUT_MS);

/** Installs Quorate beside `peers`, imports `subpaths`, runs `code`, and returns the stderr. */
async function importWith(name, peers, subpaths, code = "") {
  const app = await InstalledApp.create(join(directory, name));
  await app.npmInstall("--ignore-scripts", ...peers);
  await app.npmInstall("--ignore-scripts", tarball);
  const ran = await app.example(
    subpaths.map((path) => `import "quorate/${path}";`).join("\n") + code,
  );
  expect(ran.exitCode, ran.report).toBe(0);
  return ran.report;
}

it("the newest peers install and work without a warning", { timeout: TIMEOUT_MS }, async () => {
  const newest = [...new Set([...PEERS, ...SHARED])].map((peer) => `${peer}@latest`);
  const subpaths = ["stream/kafka", "stream/websocket", "kv/lmdb", "mapreduce/parquet"];
  expect(await importWith("newest", newest, subpaths, USES_SHARED)).not.toContain("QUORATE_");
});

it("outdated peers install, and only one in use is reported", { timeout: TIMEOUT_MS }, async () => {
  const report = await importWith("outdated", OUTDATED, [
    "stream",
    "kv",
    "records/parquet",
    "stream/lmdb",
  ]);
  expect(report.match(/QUORATE_UNSUPPORTED_PEER.*? is installed/g)).toEqual([
    expect.stringContaining("lmdb 2."),
  ]);
});

it(
  "the code that imports a peer works with its newest version",
  { timeout: TIMEOUT_MS },
  async () => {
    const copy = await WorkspaceCopy.create(join(directory, "workspace"));
    await copy.run("pnpm", ["update", "--recursive", "--latest", ...PEERS]);
    await copy.run("pnpm", ["build:packages"]);
    const vitest = (mode, ...paths) =>
      copy.run("pnpm", ["exec", "vitest", "run", "--mode", mode, ...paths]);
    const areas = ["kafka", "lmdb", "parquet", "websocket", "compliance", "memory-store"];
    expect(await vitest("quick", ...areas)).toMatch(/Tests +\d+ passed/);
    expect(await vitest("long", "connectors/kafka", "kafka-tasks", "lmdb-engine")).toMatch(
      /Tests +\d+ passed/,
    );
  },
);
