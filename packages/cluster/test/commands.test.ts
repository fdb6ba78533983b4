import { Command } from "commander";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { stripVTControlCharacters } from "node:util";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { addClusterCommands, runProgram } from "../src/gateway/commands/index.ts";
import { freePorts } from "../src/supervisor/free-ports.ts";
import type { FileFormat } from "../src/nodes/machines/cluster-file.ts";

const FORMAT: FileFormat<"nodes" | "gateways"> = {
  kinds: { nodes: "peers", gateways: "public" },
  required: ["nodes", "gateways"],
};

type Answers = (request: IncomingMessage) => object | Promise<object>;

describe("the commands of a cluster", () => {
  let gateway: Server;
  let answers: Answers;
  let status = 200;
  let printed = "";
  let complained = "";

  beforeEach(async () => {
    status = 200;
    [printed, complained] = ["", ""];
    vi.spyOn(process.stdout, "write").mockImplementation(
      (text) => (printed += String(text)) !== "",
    );
    vi.spyOn(process.stderr, "write").mockImplementation(
      (text) => (complained += String(text)) !== "",
    );
    gateway = createServer((request, reply) => {
      reply.writeHead(status, { "content-type": "application/json" });
      void Promise.resolve(answers(request)).then((answer) => reply.end(JSON.stringify(answer)));
    }).listen(0, "127.0.0.1");
    await new Promise((resolve) => gateway.once("listening", resolve));
  });

  afterEach(async () => {
    vi.restoreAllMocks();
    vi.unstubAllEnvs();
    process.exitCode = undefined;
    await new Promise((resolve) => gateway.close(resolve));
  });

  const port = (): number => (gateway.address() as AddressInfo).port;
  const run = async (...args: readonly string[]): Promise<void> => {
    const program = new Command("stock");
    addClusterCommands(program, { format: FORMAT });
    await runProgram(program, ["node", "stock", ...args]);
  };

  it("print what the gateway answers, and no text in it turns into terminal commands", async () => {
    const nasty = { name: "stock\u001b[2J", holders: [{ holder: "\u009b2J", token: "7" }] };
    answers = ({ url }) => (url === "/locks" ? { locks: [{ ...nasty, waiting: 2 }] } : {});
    await run("locks", "--port", String(port()));
    expect(printed).toMatch(/│ stock�\[2J │ �2J {4}│ 7 {5}│ 2 {7}│/);
    expect(stripVTControlCharacters(printed)).not.toContain("\u001b");
    printed = "";
    await run("locks", "--json", "--port", String(port()));
    expect(JSON.parse(printed)).toEqual({ locks: [{ ...nasty, waiting: 2 }] });
    expect(printed).not.toContain("\u009b");
  });

  it("change a setting, and show the configuration then", async () => {
    const asked: unknown[] = [];
    answers = async (request) => {
      asked.push([request.method, request.url, await json(request)]);
      return { revision: 2, shards: { stock: ["n1", "n2"] }, features: { isOpen: false } };
    };
    await run("config", "set", "features.isOpen", "false", "--port", String(port()));
    expect(asked).toEqual([["PATCH", "/config", { name: "features.isOpen", value: "false" }]]);
    expect(printed).toMatch(
      /^revision 2\n[^]*features\.isOpen │ false [^]*shards\.stock +│ n1 n2 /,
    );
  });

  it("say that a key may be removed only when all nodes have taken another one", async () => {
    const nodes = [{ id: "n1", current: "2027", files: 9 }];
    answers = () => ({ nodes, missing: [], unneeded: ["2026"] });
    await run("keys", "rotate", "--port", String(port()));
    expect(printed).toMatch(
      /│ n1 +│ 2027 +│ 9 [^]*They may be removed, unless there are backups that need them:\n {2}2026\.pem\n$/,
    );
    expect([complained, process.exitCode]).toEqual(["", undefined]);
    printed = "";
    answers = () => ({ nodes, missing: [{ id: "n2", reason: "it is down" }], unneeded: [] });
    await run("keys", "rotate", "--port", String(port()));
    expect(printed).not.toContain("removed");
    expect(complained).toMatch(
      / n2 was not rotated: it is down; keep all keys, and repeat this command/,
    );
    expect(process.exitCode).toBe(2);
  });

  it("say why a gateway refuses, and end with 2", async () => {
    status = 503;
    answers = () => ({ detail: "another change goes on\u001b[2J" });
    await run("nodes", "remove", "n2", "--port", String(port()));
    expect([printed, complained]).toEqual([
      "",
      expect.stringMatching(/ another change goes on�\[2J\n$/),
    ]);
    expect(process.exitCode).toBe(2);
  });

  it("take no other program for a gateway", async () => {
    answers = () => ({ hello: "world" });
    await run("status", "--port", String(port()));
    const message = `no gateway of a cluster at http://127.0.0.1:${port()}/status: it answers with status 200`;
    expect(complained).toContain(message);
  });

  it("ask the next gateway of a file when one cannot be reached, with the token of the environment", async () => {
    const folder = await mkdtemp(join(tmpdir(), "quorate-commands-"));
    const file = join(folder, "cluster.toml");
    const [node, closed] = await freePorts(2);
    const gateways = `{ g1 = "127.0.0.1:${closed}", g2 = "127.0.0.1:${port()}" }`;
    const lines = ['cluster = "stock"', `nodes = { n1 = "127.0.0.1:${node}" }`];
    await writeFile(file, [...lines, `gateways = ${gateways}`].join("\n"));
    vi.stubEnv("QUORATE_TOKEN", "secret");
    let token: string | undefined;
    answers = ({ headers }) => {
      token = headers.authorization;
      return { locks: [] };
    };
    await run("locks", "--config", file);
    await rm(folder, { recursive: true });
    expect([printed, complained, token]).toEqual(["no lock is held\n", "", "Bearer secret"]);
  });
});
