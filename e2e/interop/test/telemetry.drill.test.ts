// Runs the set-ups of docs/observability.md, and reads only what they export and log.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ROOT } from "@quorate/packaging/workspace";
import { expect, it, onTestFinished } from "vitest";
import { startCollector } from "./collector.ts";

const PAGE = readFileSync(join(ROOT, "docs/observability.md"), "utf8");
const WAIT = { timeout: 60_000 };
const LIBRARIES = {
  quorate: ".",
  "@opentelemetry": "e2e/interop/node_modules/@opentelemetry",
  hono: "packages/cluster/node_modules/hono",
  "import-in-the-middle": "e2e/interop/node_modules/import-in-the-middle",
  pino: "packages/cluster/node_modules/pino",
};

const block = (file) => PAGE.split(`// ${file}\n`)[1].split("```")[0];
const program = (file) => readFileSync(join(import.meta.dirname, "programs", file), "utf8");

async function start(type, files, args) {
  const cwd = mkdtempSync(join(ROOT, "tools/.example-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  mkdirSync(join(cwd, "node_modules"));
  for (const [name, path] of Object.entries(LIBRARIES))
    symlinkSync(join(ROOT, path), join(cwd, "node_modules", name));
  const all = {
    ...files,
    "package.json": JSON.stringify({ type }),
    "logger.mjs": block("logger.ts"),
  };
  for (const [name, source] of Object.entries(all)) writeFileSync(join(cwd, name), source);
  const { env, spans, points } = await startCollector();
  const child = spawn(process.execPath, args, { cwd, env });
  const closed = once(child, "close");
  const stop = () => (child.kill(), closed);
  onTestFinished(stop);
  const lines = [];
  const url = await new Promise((resolve, reject) => {
    const read = (line) => {
      lines.push(line);
      const [found] = /http:\/\/[\d.:]+/.exec(line) ?? [];
      if (found) resolve(found);
    };
    for (const output of [child.stdout, child.stderr]) createInterface(output).on("line", read);
    void closed.then(() => reject(new Error(lines.join("\n"))));
  });
  return {
    spans,
    points,
    stop,
    send: async (path, method = "GET") => (await fetch(url + path, { method })).text(),
    logged: (code) =>
      lines
        .filter((line) => line.includes(code))
        .map((line) => JSON.parse(line.slice(line.indexOf("{")))),
    spanOf: ({ spanId }) => spans.find((span) => span.spanId === spanId),
  };
}

it.each(["module", "commonjs"])(
  "a server of the type %s shows why a job failed, and where an action spent its time",
  async (type) => {
    let source = program("traced-shop.js");
    if (type === "commonjs")
      source = source.replaceAll(/^import (.*) from (.*);/gm, "const $1 = require($2);");
    const files = { "telemetry.mjs": block("telemetry.mjs"), "server.js": source };
    const args = /^node (--import .*)/m.exec(PAGE)[1].split(" ");
    const { spans, send, stop, logged, spanOf } = await start(type, files, args);
    await Promise.all([send("/ada"), send("/bob")]);
    await expect.poll(() => logged("QUORATE_JOB_"), WAIT).toHaveLength(4);
    await stop();
    const named = (name) => spans.filter((span) => span.name === name);
    const parentOf = (span) => spanOf({ spanId: span.parentSpanId });

    const failed = named("process mail").filter(({ attributes }) => attributes["error.type"]);
    expect(failed).toHaveLength(4);
    expect(new Set(logged("QUORATE_JOB_").map(spanOf))).toEqual(new Set(failed));
    for (const attempt of failed) {
      const line = logged("QUORATE_JOB_").find(({ traceId }) => traceId === attempt.traceId);
      expect(line.err.message).toBe(`the mailbox of ${line.jobId} is full`);
      expect(parentOf(spanOf(attempt.links[0])).attributes["url.path"]).toBe(`/${line.jobId}`);
    }

    expect(named("serve buy")).toHaveLength(2);
    for (const served of named("serve buy")) {
      const action = parentOf(served);
      expect([parentOf(action).name, action.name]).toEqual(["GET", "action buy"]);
      expect(action.attributes["quorate.write.queue_ms"]).toBeGreaterThan(0);
      expect(served.attributes["quorate.write.replication_ms"]).toBeGreaterThan(0);
      expect(served.attributes["quorate.write.apply_ms"]).toBeGreaterThan(90);
    }
  },
);

it.each([false, true])(
  "a cluster shows which route of which service is slow (instrumentation-http: %s)",
  async (hasHttp) => {
    const withHttp = block("telemetry.mjs").replace(
      '"shop"',
      '"hotels-" + (process.env.QUORATE_PROCESS_NAME ?? "gateway")',
    );
    const files = {
      "telemetry.ts": hasHttp ? withHttp : block("telemetry.ts"),
      "api.ts": `import { Hono } from "hono";\nexport const api = new Hono();\n${block("api.ts")}`,
      "cluster.js": program("traced-cluster.js"),
    };
    const command = `${hasHttp ? "--import ./telemetry.ts " : ""}cluster.js up --port 0 --nodes 1`;
    const { points, send, stop, logged, spanOf } = await start("module", files, command.split(" "));
    await send("/broken", "PUT");
    for (const path of ["rooms", "search", "prices"])
      await Promise.all([1, 2, 3].map((id) => send(`/${path}/${id}`)));
    await stop();

    const series = points.filter(
      (point) =>
        point.name === "http.server.request.duration" &&
        point["http.response.status_code"] === 200 &&
        point["http.route"],
    );
    const columns = ["service.name", "http.route", "count", "quorate.role", "quorate.service"];
    const shown = (row) => row.slice(0, hasHttp ? 3 : 5).join(" ");
    const rows: string[] = series.map((point) => shown(columns.map((name) => point[name])));
    expect(rows.toSorted()).toEqual(
      [
        ["hotels-bookings", "/rooms/:id", 3, "service", "bookings"],
        ["hotels-bookings", "/search/:city", 3, "service", "bookings"],
        ["hotels-gateway", "/*", 6, "gateway", "bookings"],
        ["hotels-gateway", "/prices/:id", 3, "gateway", "prices"],
      ].map(shown),
    );
    const slow = series.find((point) => point["http.route"] === "/search/:city");
    expect(slow.sum / slow.count).toBeGreaterThan(0.45);
    expect(points.map((point) => point["service.name"])).toContain("hotels-node");
    expect(logged("QUORATE_REQUEST_FAILED").map(spanOf)).toMatchObject([
      { name: "PUT /broken", service: "hotels-bookings" },
    ]);
  },
);
