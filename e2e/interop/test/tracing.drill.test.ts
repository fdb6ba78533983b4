// With QUORATE_REDRAW=1, this also redraws the picture of docs/observability.md.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ROOT } from "@quorate/packaging/workspace";
import { adminHeaders } from "@quorate/test-kit/operator";
import { expect, it, onTestFinished } from "vitest";
import { startCollector } from "./collector.ts";
import { drawTrace } from "./draw-trace.ts";

const PAGE = readFileSync(join(ROOT, "docs/observability.md"), "utf8");
const WAIT = { timeout: 120_000, interval: 200 };
const GUESTS = 20;
/** The spans of a request and of its job, indented by depth. */
const OUTLINE = `PUT /*
 balancer attempt
  PUT
   wait for mutex
    transaction coordination
     log write
   hold mutex
    put a
     log write
   transaction coordination
    log write
   publish mail
process mail
 put b
  log write`.split("\n");

/** The recipe, with the page's `telemetry.ts`, a queue, and a route that uses a lock and a job. */
function createProject() {
  // In the clone, and without a package.json of its own, `quorate` is the output of the build.
  const project = mkdtempSync(join(ROOT, "tools/.example-"));
  onTestFinished(() => rmSync(project, { recursive: true }));
  const filter = (path) => !path.endsWith(".json");
  cpSync(join(ROOT, "packages/reference-cluster/recipe"), project, { recursive: true, filter });
  cpSync(join(import.meta.dirname, "programs/traced-route.js"), join(project, "route.js"));
  symlinkSync(join(import.meta.dirname, "../node_modules"), join(project, "node_modules"));
  writeFileSync(join(project, "telemetry.ts"), /\/\/ telemetry\.ts\n[^]*?(?=```)/.exec(PAGE)[0]);
  const edit = (file, from, to) => {
    const source = readFileSync(join(project, file), "utf8");
    expect(source).toContain(from);
    writeFileSync(join(project, file), source.replace(from, to));
  };
  const imports = 'import { sdk } from "./telemetry.ts";\nimport * as route from "./route.js";\n';
  edit("cluster.ts", "import ", `${imports}route.addRoute(api);\nimport `);
  edit("cluster.ts", "stores: STORES", "stores: () => ({ shards: STORES, queue: true })");
  edit("cluster.ts", "  services:", "  beforeExit: () => sdk.shutdown(),\n  services:");
  edit("cluster.ts", "processes: {", "processes: { welcomer: { run: route.welcomeGuests },");
  edit("replicas.ts", "shards: STORES,", "shards: STORES, queue: true,");
  return project;
}

async function startRecipe(env) {
  const options = { cwd: createProject(), env, stdio: ["ignore", "pipe", "inherit"] };
  const child = spawn(process.execPath, ["app.ts", "up", "--port", "0"], options);
  const exited = once(child, "exit");
  const stop = () => (child.kill(), exited);
  onTestFinished(stop, WAIT.timeout);
  for await (const line of createInterface(child.stdout)) {
    const [url] = /http:\S+/.exec(line) ?? [];
    if (url)
      return (child.stdout.resume(), { gateway: url, data: join(options.cwd, ".hotels"), stop });
  }
  throw new Error("the recipe did not start");
}

it(
  "a request is one trace from the gateway through a lock and a write, linked to its job",
  { timeout: 600_000 },
  async () => {
    const { spans, env } = await startCollector();
    const { gateway, data, stop } = await startRecipe(env);
    const traceIdOf = (guest) => String(guest).padStart(32, "0");
    const put = async (guest) => {
      const headers = { traceparent: `00-${traceIdOf(guest)}-${"1".repeat(16)}-01` };
      const url = new URL(`/guests/ada${guest}`, gateway);
      return (await fetch(url, { method: "PUT", headers })).text();
    };
    const rowsOf = (span, depth = 0) => [
      { depth, span },
      ...spans
        .filter(({ parentSpanId }) => parentSpanId === span.spanId)
        .toSorted((a, b) => a.startMs - b.startMs)
        .flatMap((child) => rowsOf(child, depth + 1)),
    ];
    const rowsOfGuest = (guest) => {
      const traceId = traceIdOf(guest);
      const isRequest = (span) => span.traceId === traceId && span.parentSpanId === "1".repeat(16);
      const isJob = ({ links }) => links.some((link) => link.traceId === traceId);
      return [...spans.filter(isRequest), ...spans.filter(isJob)].flatMap((span) => rowsOf(span));
    };
    const outline = (guest) =>
      rowsOfGuest(guest).map(({ depth, span }) => " ".repeat(depth) + span.name);

    // Concurrent requests share batches. The first ones also open sessions and connections.
    const guests = Array.from({ length: GUESTS }, (_, at) => at + 1);
    await expect.poll(() => put(1_000), WAIT).toBe('["committed","committed"]');
    await Promise.all(guests.map(put));
    for (const guest of guests) await expect.poll(() => outline(guest), WAIT).toEqual(OUTLINE);

    const rows = rowsOfGuest(1);
    expect(new Set(rows.map(({ span }) => span.pid)).size).toBeGreaterThanOrEqual(4);
    for (const { span } of rows.filter((row) => row.span.name === "log write")) {
      expect(span.attributes["quorate.write.replication_ms"]).toBeGreaterThan(0);
    }
    expect(JSON.stringify(spans.map(({ name, attributes }) => [name, attributes]))).not.toMatch(
      /ada|secret/,
    );

    if (process.env.QUORATE_REDRAW) {
      for (let guest = 101; guest <= 400; guest++) await put(guest);
      await expect.poll(() => outline(400), WAIT).toEqual(OUTLINE);
    }
    const headers = adminHeaders(data);
    const status = await (await fetch(new URL("/_cluster/status", gateway), { headers })).json();

    // Every process exports its last spans when the cluster stops.
    await put(500);
    await stop();
    const ofRequest = OUTLINE.slice(0, OUTLINE.indexOf("process mail"));
    expect(outline(500).slice(0, ofRequest.length)).toEqual(ofRequest);

    if (!process.env.QUORATE_REDRAW) return;
    const processes = Object.values(status).flatMap((value) => (Array.isArray(value) ? value : []));
    const names = new Map(processes.map(({ pid, id }) => [pid, id]));
    names.set(rows[0].span.pid, "gateway");
    for (const span of spans) span.process = names.get(span.pid) ?? "welcomer-1";
    writeFileSync(join(ROOT, "docs/images/trace.svg"), drawTrace(rowsOfGuest(400)));
  },
);
