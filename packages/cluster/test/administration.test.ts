import { KvError } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { VirtualClock } from "@quorate/runtime/testing";
import type { FastifyInstance, InjectOptions } from "fastify";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import {
  type AdministeredNodes,
  Administration,
  type AdministrationOptions,
} from "../src/gateway/administration/administration.ts";
import { ClusterApp } from "../src/app/index.ts";
import { backupRoutes } from "../src/gateway/administration/backup-routes.ts";
import { ChangeRejected, ClusterError } from "../src/cluster-error.ts";
import { statusTables } from "../src/gateway/commands/status-tables.ts";
import { drainConnections } from "../src/gateway/http/connections.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";
import { generateToken } from "../src/nodes/machines/access.ts";
import type { ClusterStatus } from "../src/nodes/cluster-status.ts";
import type { ConnectedNodes } from "../src/nodes/connected-nodes.ts";
import type { ServiceStatus } from "../src/gateway/service-balancer.ts";
import { type ConfigRules, freeSettings } from "../src/nodes/shared-config.ts";
import { SupervisedProcess } from "../src/supervisor/supervised-process.ts";

const { token, known: localToken } = generateToken("up", "admin");
const SHARD = { name: "shard-1", leader: "n1", term: 3, commitIndex: 9 };
const LED: ClusterStatus = { leader: "n1", term: 3, shards: [SHARD], nodes: [] };
const RULES: ConfigRules<object> = {
  ...freeSettings,
  set: (config, name, value) => {
    if (name === "teleport") throw new ClusterError("invalid-option", "teleport is not a setting");
    return { ...config, [name]: value };
  },
};

describe("Administration", () => {
  let store: Awaited<ReturnType<typeof startLocalKv>>;
  let gateway: FastifyInstance;
  let status: ClusterStatus;
  let nodes: AdministeredNodes;

  beforeEach(async () => {
    store = await startLocalKv();
    gateway = createProblemServer();
    status = LED;
    let config = RULES.founded;
    const memory = {
      get: async () => config,
      set: async (name: string, value: string) => (config = RULES.set(config, name, value)),
    };
    nodes = {
      status: (async () => status) as ConnectedNodes["status"],
      config: memory,
      coordination: await store.client(),
      processes: { processes: [], disks: async () => [] },
      members: {
        repair: async (nodeId) => {
          if (nodeId === "n1") return { nodeId, setAside: ["/n1/shard-2.damaged-1"], admitted: [] };
          if (nodeId === "n3") throw new ChangeRejected("n3 cannot be repaired");
          const isUp = nodeId === "n2";
          throw new ClusterError(
            isUp ? "invalid-option" : "not-ready",
            `${nodeId} cannot be repaired`,
          );
        },
        stop: async () => {},
      },
      rotateKeys: async () => ({ nodes: [], missing: [], unneeded: ["old"] }),
      change: async (wanted) => {
        if (wanted.leaves === "n9") throw new ClusterError("invalid-option", "there is no n9");
        const { joins, newNode, ...rest } = wanted;
        const nodeIds = joins ? ["n1", newNode?.id ?? "n4"] : ["n1"];
        return { ...rest, ...(joins && { joins: nodeIds[1]! }), nodeIds, tolerates: 0, steps: [] };
      },
    };
  });

  afterEach(async () => {
    await gateway.close();
    await nodes.coordination.stop();
    await store[Symbol.asyncDispose]();
  });

  const administer = (more: Partial<AdministrationOptions> = {}, clock?: VirtualClock) =>
    new Administration(gateway, { nodes, localToken, ...more }, clock);
  const inject = (request: string | InjectOptions) => {
    const options = typeof request === "string" ? { url: request } : request;
    const headers = { ...options.headers, authorization: `Bearer ${token}` };
    return gateway.inject({ ...options, headers });
  };
  const post = async (url: string, payload?: object) =>
    (await inject({ method: "POST", url, ...(payload && { payload }) })).json();

  it("reports a node that a drill has cut off as such, and not by its connection's error", async () => {
    const own = { id: "n3", pid: 7, isUp: true, send: () => {}, onEvent: () => () => {} };
    const process = Object.setPrototypeOf(own, SupervisedProcess.prototype);
    const down = { id: "n3", state: "down", pid: 7, restarts: 0, reason: "no handshake" } as const;
    status = { ...LED, nodes: [down] };
    const processes = { ...nodes.processes, processes: [process] };
    administer({ nodes: { ...nodes, processes }, isDemo: true }, new VirtualClock());
    const reason = async () => (await inject("/status")).json().nodes[0].reason;
    expect(await reason()).toBe("no handshake");
    await inject({ method: "POST", url: "/processes/n3/cut-off" });
    expect(await reason()).toBe("it is cut off");
    await inject({ method: "POST", url: "/processes/n3/reconnect" });
    expect(await reason()).toBe("it is rejoining");
  });

  it("with a prefix has no route, and no file of the dashboard, outside it", async () => {
    const urls: string[] = [];
    gateway.addHook("onRoute", ({ url }) => void urls.push(url));
    administer({ isPrefixed: true, isDemo: true });
    const { body } = await inject("/_cluster/");
    const files = [...body.matchAll(/"(\/[^"]*\.(?:js|css))"/g)].map(([, url]) => url);
    expect(files).toContain("/_cluster/dashboard/frame/cluster-page.js");
    expect(urls).toEqual(expect.arrayContaining([...files, "/_cluster/healthz"]));
    expect(urls.filter((url) => !url.startsWith("/_cluster"))).toEqual([]);
  });

  it("without a prefix has only paths that a service cannot declare", async () => {
    const paths = new Set<string>();
    gateway.addHook("onRoute", ({ url }) => void paths.add(url.split("/", 2).join("/")));
    administer({ nodes: { ...nodes, stores: new Map(), backup: {} }, isDemo: true });
    await gateway.ready();
    paths.delete("/");
    expect(paths).toContain("/backup");
    for (const path of paths) {
      const services = { api: { fetch, path } };
      const declaration = { name: "hotel", program: import.meta.url, stores: ["a"], services };
      expect(() => new ClusterApp(declaration), path).toThrow("reserved");
    }
  });

  it.each(["", "/_cluster"])("counts no monitoring under '%s' as traffic", async (prefix) => {
    const { traffic } = administer({ isPrefixed: prefix !== "" });
    gateway.get("/health/ready", () => "ready");
    gateway.get("/dashboards", (_, reply) => reply.code(500).send());
    for (status of [LED, { term: 0, shards: [], nodes: [] }]) {
      for (const path of ["/", "/healthz", "/status", "/metrics", "/alerts", "/dashboard"])
        await inject(prefix + path);
    }
    await inject({ method: "HEAD", url: `${prefix}/healthz` });
    await inject("/health/ready");
    await inject("/dashboards");
    expect(traffic.totals).toEqual({ answered: 1, failed: 1 });
    expect((await inject(`${prefix}/metrics`)).body).toContain(`route="${prefix}/healthz"`);
  });

  it("alerts when the queue has no leader, but passes its health check", async () => {
    const otherParts = [{ name: "queue", log: { nodeId: "n1", role: "candidate", term: 2 } }];
    status = { ...LED, nodes: [{ id: "n1", state: "up", report: { shards: [], otherParts } }] };
    const clock = new VirtualClock();
    await using administration = new Administration(gateway, { nodes, localToken }, clock);
    await administration.start();
    await clock.advance(10_000);
    const get = async (url: string) => (await inject(url)).json();
    expect(await get("/alerts")).toMatchObject({
      alerts: [{ rule: "no-leader", subject: "queue" }],
    });
    expect((await get("/dashboard")).health.headline).toBe("queue is electing a new leader");
    expect(await get("/status")).toMatchObject({ ...status, parts: [{ isLeaderMissing: true }] });
    expect(await get("/healthz")).toEqual({ status: "ok", leader: "n1" });
  });

  it("fails its health check as soon as the gateway drains", async () => {
    administer();
    expect((await inject("/healthz")).statusCode).toBe(200);
    void drainConnections(gateway.server);
    expect((await inject("/healthz")).statusCode).toBe(503);
  });

  it("repairs a node, with 400 if it is intact and 503 if it is not ready", async () => {
    administer();
    expect(await post("/nodes/n1/repair")).toMatchObject({ setAside: ["/n1/shard-2.damaged-1"] });
    expect(await post("/nodes/n2/repair")).toMatchObject({
      status: 400,
      detail: "n2 cannot be repaired",
    });
    expect(await post("/nodes/n3/repair")).toMatchObject({
      status: 503,
      detail: "n3 cannot be repaired",
    });
  });

  it("responds 504 if a setting or a repair may have been applied", async () => {
    const set = () => Promise.reject(new ClusterError("not-ready", "no majority"));
    administer({ nodes: { ...nodes, config: { ...nodes.config, set } } });
    const payload = { name: "features.acceptOrders", value: "false" };
    const patched = await inject({ method: "PATCH", url: "/config", payload });
    expect(patched.json()).toMatchObject({ status: 504, outcome: "unknown" });
    expect(await post("/nodes/n4/repair")).toMatchObject({ status: 504, outcome: "unknown" });
  });

  it("responds 504 to an interrupted restore of a store, and 503 to an export", async () => {
    const fail = () => Promise.reject(new KvError("unavailable", "no leader"));
    backupRoutes(gateway, new Map([["a", { exportFrom: fail, importFrom: fail }]]));
    const url = "/stores/a/backup";
    const headers = { "content-type": "application/octet-stream" };
    const restored = await inject({ method: "PUT", url, headers, payload: "part" });
    expect(restored.json()).toMatchObject({ status: 504, outcome: "unknown" });
    expect((await inject(`${url}?from=0`)).statusCode).toBe(503);
  });

  it("limits the request rate and validates the limit", async () => {
    expect(() => administer({ rateLimit: { requests: 0, windowMs: 1 } })).toThrow(/requests/);
    expect(() => administer({ routeRoles: { "PUT /a": "read" } })).toThrow(/routeRoles/);
    expect(() => administer({ ratelimit: {} } as never)).toThrow(/rateLimit/);
    administer({ rateLimit: { requests: 1, windowMs: 3_600_000 } });
    const statuses = [];
    for (const url of ["/status", "/status", "/healthz"])
      statuses.push((await inject(url)).statusCode);
    expect(statuses).toEqual([200, 429, 200]);
  });

  it("rotates the nodes' keys", async () => {
    administer();
    expect(await post("/keys/rotate")).toEqual({ nodes: [], missing: [], unneeded: ["old"] });
  });

  it("adds, removes and replaces nodes, with 400 for an unknown node", async () => {
    administer();
    expect(await post("/nodes")).toMatchObject({ joins: "n4", nodeIds: ["n1", "n4"] });
    const named = { id: "n7", address: "10.0.0.7:7000" };
    expect(await post("/nodes", named)).toMatchObject({ joins: "n7" });
    expect(await post("/nodes", { id: "n7" })).toMatchObject({ status: 400 });
    expect(await post("/nodes/n2/remove")).toMatchObject({ leaves: "n2", nodeIds: ["n1"] });
    expect(await post("/nodes/n2/replace")).toMatchObject({ joins: "n4", leaves: "n2" });
    expect(await post("/nodes/n9/remove")).toMatchObject({ status: 400, detail: "there is no n9" });
  });

  it("is healthy as long as every shard has a leader, and names those that have none", async () => {
    administer();
    expect((await inject("/healthz")).json()).toEqual({ status: "ok", leader: "n1" });
    const { leader: _, ...led } = LED;
    const { leader: __, ...second } = { ...SHARD, name: "shard-2" };
    status = { ...led, shards: [SHARD, second] };
    const answer = await inject("/healthz");
    expect(answer.statusCode).toBe(503);
    expect(answer.json()).toMatchObject({ detail: "no leader for shard-2" });
  });

  it("is unhealthy when none of its services is healthy", async () => {
    let states: ServiceStatus["state"][] = ["unhealthy"];
    const latencySums = () => ({ count: 0, queueMs: 0, processingMs: 0, transmissionMs: 0 });
    const seen = () => states.map((state) => ({ state }) as ServiceStatus);
    administer({ services: { status: seen, latencySums, processes: [] } });
    expect((await inject("/healthz")).statusCode).toBe(503);
    states = ["unhealthy", "healthy"];
    expect((await inject("/healthz")).statusCode).toBe(200);
  });

  /** Monitors a cluster of one node for 20 seconds, and returns what an operator then sees. */
  const observe = async (more: Partial<AdministrationOptions>) => {
    status = { ...LED, nodes: [{ id: "n1", state: "up", pid: 1, restarts: 0 }] };
    const clock = new VirtualClock();
    await using administration = new Administration(gateway, { nodes, localToken, ...more }, clock);
    await administration.start();
    await clock.advance(20_000);
    const get = async (url: string) => (await inject(url)).json();
    const healthz = await inject("/healthz");
    return {
      status: await get("/status"),
      printed: statusTables(await get("/status")),
      healthz: [healthz.statusCode, healthz.json()],
      metrics: (await inject("/metrics")).body,
      alerts: (await get("/alerts")).alerts,
      headline: (await get("/dashboard")).health.headline,
    };
  };

  it.each([
    ["the standard status", {}],
    ["an application's own status", { status: async () => ({ ...status, services: [] }) }],
  ])("reports a background process that is down everywhere, with %s", async (_, more) => {
    const others = [
      { id: "mailer-1", isUp: false, restarts: 2, downReason: "no mail server" },
      { id: "cleaner-1", isUp: true, restarts: 0, downReason: undefined },
    ];
    const seen = await observe({ others, ...more });
    expect(seen.status.backgroundProcesses).toEqual([
      { id: "mailer-1", state: "down", restarts: 2, reason: "no mail server" },
      { id: "cleaner-1", state: "up", restarts: 0 },
    ]);
    expect(seen.printed).toMatch(/mailer-1 .*down[^]*cleaner-1 .*up[^]*mailer-1: no mail server/);
    expect(seen.metrics).toContain('quorate_background_up{process="mailer-1"} 0');
    expect(seen.metrics).toContain('quorate_background_up{process="cleaner-1"} 1');
    expect(seen.metrics).toContain('quorate_background_restarts_total{process="mailer-1"} 2');
    expect(seen.alerts).toMatchObject([{ rule: "down", subject: "mailer-1" }]);
    expect(seen.headline).toBe("mailer-1 is down: writes continue");
    expect(seen.healthz).toEqual([200, { status: "ok", leader: "n1" }]);
  });

  it("reports a service without a healthy instance, and stays in rotation for the others", async () => {
    const latency = { queueMs: 0, processingMs: 0, transmissionMs: 0, meanMs: 0, p99Ms: 0 };
    const counts = { restarts: 0, picks: 0, share: 0, failures: 0, retries: 0, ejections: 0 };
    const instance = (service: string, id: string, state: ServiceStatus["state"]) =>
      ({ service, id, state, pid: 1, latency, ...counts }) as const;
    const instances = [
      instance("search", "search-1", "unhealthy"),
      instance("bookings", "bookings-1", "unhealthy"),
      instance("bookings", "bookings-2", "healthy"),
    ];
    const latencySums = () => ({ count: 0, ...latency });
    const seen = await observe({
      services: { status: () => instances, latencySums, processes: [] },
    });
    const unavailableServices = ["search"];
    expect(seen.healthz).toEqual([200, { status: "degraded", leader: "n1", unavailableServices }]);
    expect(seen.status).toMatchObject({ unavailableServices });
    expect(seen.printed).toContain("search has no healthy instance");
    expect(seen.alerts).toMatchObject([{ rule: "no-instance", subject: "search" }]);
    expect(seen.headline).toBe("No instance of search is healthy");
  });

  it("shows the configuration, and changes one setting of it", async () => {
    administer();
    const found = await inject("/config");
    expect(found.json()).toEqual({});
    const payload = { name: "bar", value: "open" };
    const changed = await inject({ method: "PATCH", url: "/config", payload });
    expect(changed.json()).toEqual({ bar: "open" });
  });

  it("responds 400 to a setting that the rules reject", async () => {
    administer();
    const payload = { name: "teleport", value: "true" };
    const answer = await inject({ method: "PATCH", url: "/config", payload });
    expect(answer.statusCode).toBe(400);
    expect(answer.body).toContain("teleport is not a setting");
    expect((await inject("/config")).json()).toEqual({});
  });

  it("reports status, locks, and metrics per route and node", async () => {
    administer();
    expect((await inject("/status")).json()).toEqual({
      ...LED,
      services: [],
      backgroundProcesses: [],
      unavailableServices: [],
    });
    expect((await inject("/locks")).json()).toEqual({ locks: [] });
    status = { ...LED, nodes: [{ id: "n2", state: "down", pid: undefined, restarts: 4 }] };
    const { headers, body } = await inject("/metrics");
    expect(headers["content-type"]).toContain("text/plain");
    expect(body).toContain('_duration_seconds_count{method="GET",route="/locks",status="200"} 1');
    expect(body).toContain('quorate_up{node="n2"} 0');
    expect(body).toContain('quorate_restarts_total{node="n2"} 4');
  });

  it("has no metric for a node that is awaited, and one for the majority", async () => {
    administer();
    const series = async (...states) => {
      const members = states.map((state, at) => ({ id: `n${at + 1}`, state, restarts: 0 }));
      status = { ...LED, nodes: [...members, { id: "n4", state: "down", isAwaited: true }] };
      return (await inject("/metrics")).body.match(/^quorate_(up|has_majority).*/gm);
    };
    expect(await series("down", "up", "up")).toEqual([
      "quorate_has_majority 1",
      'quorate_up{node="n1"} 0',
      'quorate_up{node="n2"} 1',
      'quorate_up{node="n3"} 1',
    ]);
    expect(await series("down", "down", "up")).toContain("quorate_has_majority 0");
  });

  it("records the exit of a process as an outage, unless it was requested", async () => {
    let emit;
    const mailer = { id: "mailer", isRestarting: true, onEvent: (listener) => (emit = listener) };
    const { events } = administer({ others: [mailer] });
    emit({ kind: "ended", reason: "exit code 0" });
    mailer.isRestarting = false;
    emit({ kind: "ended", reason: "exit code 1" });
    mailer.isStopped = true;
    emit({ kind: "ended", reason: "exit code 0" });
    expect(events.after()).toMatchObject([
      { level: "info", text: "mailer is restarting" },
      { level: "warning", text: "mailer exited: exit code 1" },
      { level: "info", text: "mailer was stopped" },
    ]);
  });

  it("serves the dashboard and its state, with drills only in a demo", async () => {
    status = { ...LED, nodes: [{ id: "n1", state: "up", pid: 1, restarts: 0 }] };
    administer({ page: { title: "Stock", state: async () => ({ noodles: 40 }) } });
    const page = await inject("/");
    expect(page.body).toContain("<title>Stock</title>");
    const [, module = ""] = /<script type="module" src="([^"]+)"/.exec(page.body) ?? [];
    expect((await inject(module)).statusCode).toBe(200);
    const state = (await inject("/dashboard")).json();
    expect(state).toMatchObject({ noodles: 40, health: { level: "good" }, isDemo: false });
    expect(await post("/processes/n1/kill")).toMatchObject({ status: 404 });
  });

  it("without any token closes its admin routes, and leaves the application's open", async () => {
    administer({ localToken: undefined, isDemo: true });
    gateway.post("/config/mine", () => "done");
    for (const url of ["/processes/n1/kill", "/nodes/n1/remove", "/nodes"]) {
      expect(await post(url)).toMatchObject({
        status: 401,
        detail: expect.stringContaining("this gateway has no tokens"),
      });
    }
    expect((await inject("/status")).statusCode).toBe(401);
    expect((await inject("/healthz")).statusCode).toBe(200);
    expect((await inject({ method: "POST", url: "/config/mine" })).body).toBe("done");
  });
});
