import { Command } from "commander";
import { once } from "node:events";
import { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { stripVTControlCharacters } from "node:util";
import { pidScope } from "@quorate/runtime/threads/internal";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { addClusterCommands, runProgram } from "../src/gateway/commands/index.ts";
import { writeLoginPage } from "../src/gateway/admin-token.ts";
import { recordPort, removePort } from "../src/gateway/local-port.ts";
import { freePorts } from "../src/supervisor/free-ports.ts";
import type { FileFormat } from "../src/nodes/machines/cluster-file.ts";

const FORMAT: FileFormat<"nodes" | "gateways"> = {
  kinds: { nodes: "peers", gateways: "public" },
  required: ["nodes", "gateways"],
};

type Handler = (request: IncomingMessage) => object | Promise<object>;

describe("the cluster commands", () => {
  let gateway: Server;
  let respond: Handler;
  let status = 200;
  let printed = "";
  let errors = "";

  beforeEach(async () => {
    status = 200;
    printed = "";
    errors = "";
    vi.spyOn(process.stdout, "write").mockImplementation(
      (text) => (printed += String(text)) !== "",
    );
    vi.spyOn(process.stderr, "write").mockImplementation((text) => (errors += String(text)) !== "");
    gateway = createServer((request, reply) => {
      reply.writeHead(status, { "content-type": "application/json" });
      void Promise.resolve(respond(request)).then((body) => reply.end(JSON.stringify(body)));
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

  it("print the gateway's response without its control characters", async () => {
    const hostile = { name: "stock\u001b[2J", holders: [{ holder: "\u009b2J", token: "7" }] };
    respond = ({ url }) => (url === "/locks" ? { locks: [{ ...hostile, waiting: 2 }] } : {});
    await run("locks", "--port", String(port()));
    expect(printed).toMatch(/│ stock\\u001b\[2J │ \\u009b2J │ 7 {5}│ 2 {7}│/);
    expect(stripVTControlCharacters(printed)).not.toContain("\u001b");
    printed = "";
    await run("locks", "--json", "--port", String(port()));
    expect(JSON.parse(printed)).toEqual({ locks: [{ ...hostile, waiting: 2 }] });
    expect(printed).not.toContain("\u009b");
  });

  it("show the settings of an application that defines no rules for them", async () => {
    respond = () => ({ motd: "closed today" });
    await run("config", "get", "--port", String(port()));
    expect([errors, printed]).toEqual(["", expect.stringMatching(/motd.+closed today/)]);
  });

  it("change a setting, and print the resulting configuration", async () => {
    const requests: unknown[] = [];
    respond = async (request) => {
      requests.push([request.method, request.url, await json(request)]);
      return { revision: 2, shards: { stock: ["n1", "n2"] }, features: { isOpen: false } };
    };
    await run("config", "set", "features.isOpen", "false", "--port", String(port()));
    expect(requests).toEqual([["PATCH", "/config", { name: "features.isOpen", value: "false" }]]);
    expect(printed).toMatch(
      /^revision 2\n[^]*features\.isOpen │ false [^]*shards\.stock +│ n1 n2 /,
    );
  });

  it("list removable keys only after every node has rotated", async () => {
    const nodes = [{ id: "n1", current: "2027", files: 9 }];
    respond = () => ({ nodes, missing: [], unneeded: ["2026"] });
    await run("keys", "rotate", "--port", String(port()));
    expect(printed).toMatch(
      /│ n1 +│ 2027 +│ 9 [^]*They may be removed, unless there are backups that need them:\n {2}2026\.pem\n$/,
    );
    expect([errors, process.exitCode]).toEqual(["", undefined]);
    printed = "";
    respond = () => ({ nodes, missing: [{ id: "n2", reason: "it is down" }], unneeded: [] });
    await run("keys", "rotate", "--port", String(port()));
    expect(printed).not.toContain("removed");
    expect(errors).toMatch(
      / n2 was not rotated: it is down; keep all keys, and repeat this command/,
    );
    expect(process.exitCode).toBe(2);
  });

  it("print the detail of an error response, and exit with 2", async () => {
    status = 503;
    respond = () => ({ detail: "another change is in progress\u001b[2J" });
    await run("nodes", "remove", "n2", "--port", String(port()));
    expect([printed, errors]).toEqual([
      "",
      expect.stringMatching(/ another change is in progress\\u001b\[2J\n$/),
    ]);
    expect(process.exitCode).toBe(2);
  });

  it("report rate limiting as such, not as a missing gateway", async () => {
    status = 429;
    respond = () => ({ detail: "too many requests" });
    await run("status", "--port", String(port()));
    expect(stripVTControlCharacters(errors)).toBe("stock: too many requests\n");
  });

  it("report an unknown outcome if the connection breaks after a change was sent", async () => {
    respond = (request) => {
      request.socket.destroy();
      return {};
    };
    await run("config", "set", "features.isOpen", "false", "--port", String(port()));
    expect(errors).toContain("the outcome is unknown");
  });

  it("print the version of the script's package, also through a symbolic link", async () => {
    const root = await mkdtemp(join(tmpdir(), "quorate-version-"));
    onTestFinished(() => rm(root, { recursive: true }));
    await mkdir(join(root, "stock/dist/bin"), { recursive: true });
    await writeFile(join(root, "package.json"), '{ "version": "9.9.9" }');
    await writeFile(join(root, "stock/package.json"), '{ "version": "1.2.3" }');
    await writeFile(join(root, "stock/dist/bin/stock.js"), "");
    await symlink(join(root, "stock/dist/bin/stock.js"), join(root, "link"));
    const exit = vi.spyOn(process, "exit").mockImplementation(() => {
      throw new Error("exited");
    });
    await runProgram(new Command("stock"), ["node", join(root, "link"), "--version"]);
    await runProgram(new Command("stock"), ["node", join(root, "missing"), "--version"]);
    await runProgram(new Command("stock").version("4.0.0"), ["node", "stock", "--version"]);
    expect(printed).toBe("1.2.3\nunknown\n4.0.0\n");
    expect(exit.mock.calls).toEqual([[0], [0], [0]]);
  });

  it("leave a subcommand's own --version option to it", async () => {
    const program = new Command("stock");
    const deploy = program.command("deploy").option("--version <number>");
    await runProgram(program, ["node", "stock", "deploy", "--version", "7"]);
    expect(deploy.opts()).toEqual({ version: "7" });
  });

  it("do not mistake another HTTP server for a gateway", async () => {
    respond = () => ({ hello: "world" });
    await run("status", "--port", String(port()));
    const message = `no cluster gateway at http://127.0.0.1:${port()}/status: the response has status 200`;
    expect(errors).toContain(message);
  });

  it("do not start to follow backups at an address without a gateway", async () => {
    respond = () => ({ hello: "world" });
    await run("backup", "create", join(tmpdir(), "unused"), "--follow", "--port", String(port()));
    expect(errors).toContain(`no cluster gateway at http://127.0.0.1:${port()}/backup`);
  });

  describe("without --port", () => {
    let data: string;
    let requests: number;

    beforeEach(async () => {
      data = await mkdtemp(join(tmpdir(), "quorate-commands-"));
      requests = 0;
      respond = () => (requests++, { locks: [] });
      await writeLoginPage(data, `http://127.0.0.1:${port()}/_cluster/`, "token");
    });

    afterEach(() => rm(data, { recursive: true }));

    it("call the port that up has recorded in the data directory", async () => {
      await writeLoginPage(data, "http://127.0.0.1/", "token");
      await recordPort(data, port());
      await run("locks", "--data", data);
      expect([printed, errors]).toEqual(["no lock is held\n", ""]);
    });

    it("call that port if up runs in another container, whose processes they cannot see", async () => {
      const record = { port: port(), pid: 2 ** 31 - 1, scope: "another" };
      await writeFile(join(data, "gateway.json"), JSON.stringify(record));
      await run("locks", "--data", data);
      expect([printed, errors]).toEqual(["no lock is held\n", ""]);
    });

    it("call the port in the login page, which is all that release 0.3.0 writes", async () => {
      await run("locks", "--data", data);
      expect([printed, errors]).toEqual(["no lock is held\n", ""]);
    });

    it.each(["has stopped", "was killed", "never ran"])("call no port if up %s", async (end) => {
      await recordPort(data, port());
      if (end === "has stopped") await removePort(data);
      // No system has a process with this ID.
      const killed = JSON.stringify({ port: port(), pid: 2 ** 31 - 1, scope: pidScope() });
      if (end === "was killed") await writeFile(join(data, "gateway.json"), killed);
      const directory = end === "never ran" ? join(data, "missing") : data;
      await run("locks", "--data", directory);
      expect(errors).toContain(`no cluster is running in ${directory}; start the cluster`);
      expect([requests, process.exitCode]).toEqual([0, 2]);
    });
  });

  it("try the next gateway of a cluster file if one is unreachable or broken, and send QUORATE_TOKEN", async () => {
    const directory = await mkdtemp(join(tmpdir(), "quorate-commands-"));
    const file = join(directory, "cluster.toml");
    const [node, closed] = await freePorts(2);
    await using broken = createServer((request) => request.destroy()).listen(0, "127.0.0.1");
    await once(broken, "listening");
    const gateways = `{ g0 = "127.0.0.1:${broken.address().port}", g1 = "127.0.0.1:${closed}", g2 = "127.0.0.1:${port()}" }`;
    const lines = ['cluster = "stock"', `nodes = { n1 = "127.0.0.1:${node}" }`];
    await writeFile(file, [...lines, `gateways = ${gateways}`].join("\n"));
    vi.stubEnv("QUORATE_TOKEN", "secret");
    let token: string | undefined;
    respond = ({ headers }) => {
      token = headers.authorization;
      return { locks: [] };
    };
    await run("locks", "--config", file);
    await rm(directory, { recursive: true });
    expect([printed, errors, token]).toEqual(["no lock is held\n", "", "Bearer secret"]);
  });
});
