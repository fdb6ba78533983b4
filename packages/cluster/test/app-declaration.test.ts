import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { renameError } from "../src/app/store-checks.ts";
import { ClusterPlan } from "../src/app/cluster-plan.ts";
// Loaded up front, so that the first call of `start` does not spend its timeout on imports.
// oxlint-disable-next-line import/no-unassigned-import
import "../src/app/local-cluster.ts";
import { bindRoute } from "../src/app/declared-part.ts";
import { ClusterApp, respond, type Route, uncommitted } from "../src/app/index.ts";
import { writeClusterManifest } from "../src/nodes/cluster-directory.ts";
import type { NodeStart } from "../src/nodes/node-processes.ts";
import { ADDED_QUEUE } from "../src/nodes/part-list.ts";

const handle = () => respond(200, {});
const routes = { "GET /rooms": handle };
const HOTEL = {
  name: "hotel",
  program: import.meta.url,
  stores: ["rooms"],
  services: { bookings: { routes } },
  processes: { cleaner: { start: () => {} } },
};

describe("a declaration", () => {
  it.each([
    [{ program: "hotel.mjs" }, "program must be an absolute path or a file URL"],
    [{ stores: "rooms" }, "stores must be an array or a function"],
    [{ stores: [] }, "at least one store"],
    [{ stores: ["../rooms"] }, "stores[0] must be a name"],
    [{ stores: ["a", "a"] }, 'the store "a" is declared twice'],
    [{ stores: ["coordination"] }, "reserved"],
    [{ services: undefined, service: {} }, 'unknown option "service"'],
    [{ services: { status: { routes } } }, "reserved"],
    [{ services: { a: {} } }, "services.a needs fetch or routes"],
    [{ services: { a: { routes, instances: "2" } } }, "services.a.instances must be an integer"],
    [{ services: { a: { routes: { "/rooms": handle } } } }, "a method and a path"],
    [{ services: { a: { routes: { "GET /": { handle, schema: {} } } } } }, "unknown option"],
    [{ services: { a: { routes }, b: { routes } } }, 'the route "GET /rooms" is declared twice'],
    [
      { services: { a: { start: () => {} } }, gateway: () => {} },
      "services.a needs fetch or routes",
    ],
    [{ services: { a: { fetch, routes: {} } } }, "services.a has both fetch and routes"],
    [{ services: { a: { fetch }, b: { fetch } } }, 'service path "/" is declared twice'],
    [{ services: { a: { fetch, path: "/api/" } } }, "services.a.path must be"],
    [{ services: { a: { fetch, path: "/stores/v1" } } }, '"stores", which is reserved'],
    [{ processes: { cleaner: {} } }, "processes.cleaner.start must be a function"],
  ])("is rejected with %j", (change, message) => {
    expect(() => new ClusterApp({ ...HOTEL, ...change } as never)).toThrow(message);
  });

  it("determines the tables of cluster.toml", () => {
    expect(new ClusterApp(HOTEL).format).toMatchObject({
      kinds: { nodes: "peers", bookings: "peers", cleaner: "nobody", gateways: "public" },
      required: ["nodes", "bookings", "gateways"],
    });
  });

  it("rejects the data directory of another application", async () => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-app-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    const other = { stores: () => ({ shards: ["a"] }), settings: { create: () => ({ ring: 1 }) } };
    await new ClusterApp({ ...HOTEL, ...other }).openDataDirectory({ directory });
    await expect(new ClusterApp(HOTEL).openDataDirectory({ directory })).rejects.toThrow(
      "belongs to another application",
    );
  });

  it("opens its own directory with a quota after its stores function has become a list", async () => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-app-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    const open = (stores) =>
      new ClusterApp({ ...HOTEL, stores, quotaBytes: 2 ** 20 }).openDataDirectory({ directory });
    await writeClusterManifest(await open(() => ({ shards: ["rooms"] })));
    expect((await open(["rooms"])).settings).toMatchObject({ $quotaBytes: 2 ** 20 });
  });

  it("rejects a directory that has the same stores under another name", async () => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-app-"));
    onTestFinished(() => rm(directory, { recursive: true }));
    const open = (name: string) =>
      new ClusterApp({ ...HOTEL, name }).openDataDirectory({ directory });
    const created = await open("hotel");
    await writeClusterManifest(await open("hotel"));
    await expect(open("motel")).rejects.toThrow('another application, "hotel"');
    await writeClusterManifest({ ...created, application: undefined });
    expect((await open("motel")).settings, "no stored name").toEqual({ storeNames: ["rooms"] });
    const unrelated = new ClusterApp({ ...HOTEL, name: "motel", stores: ["cars"] });
    await expect(unrelated.openDataDirectory({ directory })).rejects.toThrow(
      "has the stores rooms",
    );
  });

  it("refuses a renamed store, but not an addition, a rollback, an unused store or a rename that is done", async () => {
    const settings = new ClusterPlan(HOTEL).createSettings({});
    const clientOf = (store) => ({ range: async () => ({ kvs: store === "unused" ? [] : [{}] }) });
    const error = async (stores: string[], added: string[] = []) => {
      const exchange = new ClusterPlan({ ...HOTEL, stores }).exchangedStores(settings, added);
      return exchange && (await renameError(exchange, clientOf))?.message;
    };
    expect(await error(["suites"])).toContain("adds suites and omits rooms");
    expect(await error(["rooms", "visitors"], ["unused", "guests"])).toContain(
      "adds visitors and omits guests,",
    );
    expect(await error(["rooms", "visitors"], ["unused"])).toBeUndefined();
    expect(await error(["rooms", "suites"], [ADDED_QUEUE])).toBeUndefined();
    expect(await error(["rooms"], ["guests"])).toBeUndefined();
    expect(await error(["suites"], ["suites"])).toBeUndefined();
  });

  it("adds new stores to an existing cluster, which retains those that are no longer declared", async () => {
    const settings = new ClusterPlan({ ...HOTEL, stores: ["rooms", "keys"] }).createSettings({});
    const stores = ["guests", "rooms"];
    const edited = new ClusterPlan({ ...HOTEL, stores });
    expect(edited.stores(settings)).toEqual({ shards: stores });
    const expected = { shards: ["rooms", "keys"], laterShards: ["guests"] };
    expect(edited.clusterStores(settings)).toEqual(expected);
    expect(edited.describeUndeclared(settings, expected.shards)).toContain("not declare: keys;");

    const node = async () => ({ configure: (start: NodeStart) => ({ ...start, shards: stores }) });
    for (const plan of [edited, new ClusterPlan({ ...HOTEL, stores, node })]) {
      const { shards } = (await plan.loadNode()).configure({} as NodeStart, settings);
      expect(shards, "a new store waits for its voters").toEqual(expected.shards);
    }
  });
});

it("restarts without the settings that its `stores` function needs", async () => {
  const directory = await mkdtemp(join(tmpdir(), "quorate-app-"));
  onTestFinished(() => rm(directory, { recursive: true }));
  const app = new ClusterApp({
    ...HOTEL,
    settings: { create: ({ names }) => ({ names: names as string }) },
    stores: ({ names }) => ({ shards: names.split(",") }),
  });
  const created = await app.openDataDirectory({ directory, settings: { names: "a,b" } });
  expect((await app.openDataDirectory({ directory })).settings).toEqual(created.settings);
});

it("adds no record that an older release misreads to a cluster whose function is unchanged", () => {
  const plan = new ClusterPlan({ ...HOTEL, stores: () => ({ shards: ["a"], queue: true }) });
  for (const settings of [{}, plan.createSettings({})]) {
    expect(plan.clusterStores(settings)).toEqual({ shards: ["a"], queue: true, laterShards: [] });
  }
});

it.each([
  [{ nodes: 2 }, "nodes must be"],
  [{ instances: { booking: 1 } }, "declared: bookings, cleaner"],
  [{ at: 0 }, "needs --restore"],
  [{ key: "keys" }, 'unknown option "key"'],
])("start rejects %j before it creates anything", async (options, message) => {
  const parent = await mkdtemp(join(tmpdir(), "hotel-"));
  onTestFinished(() => rm(parent, { recursive: true }));
  const directory = join(parent, "data");
  await expect(new ClusterApp(HOTEL).start({ directory, ...options })).rejects.toThrow(message);
  expect(await readdir(parent)).toEqual([]);
});

describe("a route", () => {
  const call = (name: string, route: Route) =>
    bindRoute(name, route, {} as never).handle({ params: {}, query: {}, headers: {}, body: 0 });

  it("responds 503 to a rejected write, 413 to an oversized one, and 504 to an unknown outcome", () => {
    expect(uncommitted({ kind: "rejected", reason: "unavailable" }).status).toBe(503);
    expect(uncommitted({ kind: "rejected", reason: "request-too-large" }).status).toBe(413);
    expect(uncommitted({ kind: "unknown", reason: "timeout" }).status).toBe(504);
  });

  it("fails if its handler returns something other than a response", async () => {
    const outcome = () => ({ kind: "rejected" }) as never;
    await expect(call("PUT /", outcome)).rejects.toThrow("PUT / must return respond(");
  });
});
