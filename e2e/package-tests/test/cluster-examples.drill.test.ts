import { spawn } from "node:child_process";
import { createHmac } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ROOT } from "@quorate/packaging/workspace";
import { transformSync } from "esbuild";
import { sign } from "hono/jwt";
import { afterAll, expect, it, onTestFinished } from "vitest";
import { withScopedNames } from "../src/code-blocks.ts";
import { run } from "../src/command.ts";

const SECRETS = { JWT_SECRET: "for users", WEBHOOK_SECRET: "for webhooks" };

/** Returns the steps of a page's example, which are its blocks that start with an import. */
function stepsOf(page: string): string[] {
  const text = readFileSync(join(ROOT, "docs/reference", page), "utf8");
  return Array.from(text.matchAll(/```ts fragment\n(import .*?)```/gs), ([, code]) =>
    withScopedNames(code),
  );
}

/** Adds each step to the first one, at the place that the page describes. */
function assemble([first, ...steps]: string[]): string {
  return steps.reduce((program, step) => {
    const next = step.includes("api.use(") ? "api.get(" : "const app =";
    return program.replace(next, () => `${step}\n${next}`);
  }, first);
}

const PROGRAMS = {
  declare: assemble(["cluster-declare.md", "cluster-processes.md"].flatMap(stepsOf)),
  requests: assemble(["cluster-requests.md", "cluster-public.md"].flatMap(stepsOf)),
};

/** Inside this package, so that the programs' imports resolve. */
const cwd = mkdtempSync(join(import.meta.dirname, "../node_modules/.cluster-"));
afterAll(() => rmSync(cwd, { recursive: true }));

/** Runs `up`, and resolves to the gateway's URL. */
async function up(name: keyof typeof PROGRAMS): Promise<string> {
  writeFileSync(join(cwd, `${name}.mjs`), transformSync(PROGRAMS[name], { loader: "ts" }).code);
  const args = [`${name}.mjs`, "up", "--nodes", "1", "--port", "0", "--data", name];
  const env = { ...process.env, ...SECRETS };
  const child = spawn(process.execPath, args, { cwd, env, stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  onTestFinished(async () => {
    child.kill();
    await exited;
  });
  for await (const line of createInterface(child.stdout)) return /http:\S+(?=\/ )/.exec(line)[0];
  throw new Error(`${name} exited before it was up`);
}

it("the programs are strict TypeScript", { timeout: 240_000 }, async () => {
  for (const [name, code] of Object.entries(PROGRAMS))
    writeFileSync(join(cwd, `${name}.mts`), code);
  const flags = "--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --types node";
  const args = [join(ROOT, "node_modules/typescript/bin/tsc"), ...flags.split(" ")];
  // Node.js can run a file only if removing its types is enough.
  args.push("--erasableSyntaxOnly", "--verbatimModuleSyntax");
  const files = Object.keys(PROGRAMS).map((name) => `${name}.mts`);
  const ran = await run(process.execPath, [...args, ...files], { cwd, timeoutMs: 200_000 });
  expect(ran.exitCode, ran.report).toBe(0);
});

it(
  "the declared application serves its route and the admin routes",
  { timeout: 120_000 },
  async () => {
    const url = await up("declare");
    expect(await (await fetch(`${url}/notes`)).json()).toEqual({});
    expect((await fetch(`${url}/_cluster/healthz`)).status).toBe(200);
  },
);

it("the notes service does what each step promises", { timeout: 120_000 }, async () => {
  const url = await up("requests");
  const authorization = `Bearer ${await sign({ sub: "ada" }, SECRETS.JWT_SECRET)}`;
  const get = (path: string) => fetch(`${url}/notes/${path}`, { headers: { authorization } });
  const put = (text: unknown, more = {}) => {
    const headers = { authorization, "content-type": "application/json", ...more };
    return fetch(`${url}/notes/1`, { method: "PUT", headers, body: JSON.stringify({ text }) });
  };

  expect((await fetch(`${url}/notes/1`)).status).toBe(401);
  const origin = "https://notes.example";
  const preflight = await fetch(`${url}/notes/1`, { method: "OPTIONS", headers: { origin } });
  expect(preflight.headers.get("access-control-allow-origin")).toBe(origin);

  expect((await get("1")).status).toBe(404);
  expect((await put(7)).status).toBe(400);
  const etag = (await put("milk")).headers.get("etag");
  expect((await get("1")).headers.get("etag")).toBe(etag);
  expect((await put("tea")).status).toBe(412);

  const changes = await get("1/changes");
  expect((await put("tea", { "if-match": etag })).status).toBe(204);
  expect((await put("late", { "if-match": etag })).status).toBe(412);
  let events = "";
  for await (const chunk of changes.body.pipeThrough(new TextDecoderStream())) {
    events += chunk;
    if (events.includes("data: tea")) break;
  }
  expect(events).toContain("event: put\ndata: tea");

  const deliver = async (text: string, secret: string) => {
    const body = `{ "id": "7",  "text": "${text}" }`;
    const headers = { "x-signature": createHmac("sha256", secret).update(body).digest("hex") };
    return (await fetch(`${url}/webhooks/mail`, { method: "POST", headers, body })).status;
  };
  expect(await deliver("forged", "wrong")).toBe(401);
  expect(await deliver("first", SECRETS.WEBHOOK_SECRET)).toBe(204);
  expect(await deliver("again", SECRETS.WEBHOOK_SECRET)).toBe(204);
  expect(await (await get("mail-7")).json()).toEqual({ text: "first" });
});
