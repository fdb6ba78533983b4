import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { chmodSync, mkdtempSync, readdirSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCluster } from "@quorate/reference-cluster";
import { expect, it, onTestFinished } from "vitest";
import { run } from "../src/command.ts";
import { compileRecipe } from "./recipe-project.ts";

const LONG = { timeout: 180_000 };

function temporaryDirectory() {
  const directory = mkdtempSync(join(tmpdir(), "closed-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

/** Collects the routes of the servers that this process creates from now on. */
function recordRoutes() {
  const routes: { method: string; url: string }[] = [];
  const listen = ({ fastify }) =>
    fastify.addHook("onRoute", ({ method, url }) => {
      routes.push(...[method].flat().map((one) => ({ method: one, url })));
    });
  subscribe("fastify.initialization", listen);
  onTestFinished(() => void unsubscribe("fastify.initialization", listen));
  return routes;
}

/** Calls every route without a token, and returns the paths of those that do not require one. */
async function openPaths(origin, routes) {
  const open = new Set<string>();
  // `fetch` cannot send these methods.
  for (const { method, url } of routes.filter((route) => !/CONNECT|TRACE/.test(route.method))) {
    const response = await fetch(origin + url.replaceAll(/:\w+|\*/g, "n1"), { method });
    await response.arrayBuffer();
    if (response.status !== 401)
      open.add(url.replace(/\/dashboard\/.+\.(js|css)$/, "/dashboard/FILE"));
  }
  return [...open].toSorted();
}

it("without a token, the demo serves only its own API, the page and the probe", LONG, async () => {
  const routes = recordRoutes();
  const small = { nodes: 1, shards: 1, services: 1, dispatchers: 0, live: false, port: 0 };
  const directory = temporaryDirectory();
  await using cluster = await startCluster({ ...small, directory, queue: true, isDemo: true });
  expect(routes.map(({ url }) => url)).toEqual(
    expect.arrayContaining(["/files", "/backup", "/processes/:id/:drill", "/_cluster/jobs/dead"]),
  );
  const open = await openPaths(cluster.url, routes);
  expect([...new Set(open.map((path) => path.replace(/\/:.*/, "")))]).toEqual([
    "/",
    "/carts",
    "/dashboard/FILE",
    "/healthz",
    "/live",
    "/merchants",
    "/orders",
    "/purchases",
    "/rankings",
    "/supplies",
  ]);
});

it("the recipe's admin routes need the token, which its commands find", LONG, async () => {
  const routes = recordRoutes();
  const { project, load } = compileRecipe();
  const { hotels } = await load("cluster");
  const instances = { bookings: 1, mailer: 0, analytics: 0 };
  const directory = join(project, ".hotels");
  const options = { directory, port: 0, nodes: 1, instances, isDemo: true };
  await using cluster = await hotels.start(options);
  expect(routes.map(({ url }) => url)).toEqual(
    expect.arrayContaining(["/_cluster/stores/:store/key", "/_cluster/jobs/dead"]),
  );
  expect(await openPaths(cluster.url, routes)).toEqual([
    "/*",
    "/_cluster",
    "/_cluster/",
    "/_cluster/dashboard/FILE",
    "/_cluster/healthz",
  ]);

  const locks = async (cwd, ...flags) => {
    const args = [join(project, "app.mjs"), "locks", ...flags];
    return run(process.execPath, args, { cwd, timeoutMs: LONG.timeout });
  };
  const elsewhere = temporaryDirectory();
  expect((await locks(project)).exitCode).toBe(0);
  const { report } = await locks(elsewhere, "--port", new URL(cluster.url).port);
  expect(report).toMatch(/admin-token cannot be read .* with --data/);
  expect((await locks(elsewhere, "--data", directory)).exitCode).toBe(0);

  // A restart retains the token, and makes a copied file private again.
  await cluster.stop();
  expect(readdirSync(directory)).not.toContain("gateway.json");
  const file = join(directory, "admin-token");
  chmodSync(file, 0o644);
  await using restarted = await hotels.start(options);
  expect(restarted.adminToken).toBe(cluster.adminToken);
  expect(readFileSync(file, "utf8")).toBe(`${cluster.adminToken}\n`);
  for (const name of ["admin-token", "dashboard.html"])
    expect(statSync(join(directory, name)).mode & 0o777).toBe(0o600);
});
