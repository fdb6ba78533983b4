import { freePort, ServerProcess } from "@quorate/servers";
import { createAuthority } from "@quorate/servers/certificates";
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { connect } from "node:tls";
import { expect, it, onTestFinished, vi } from "vitest";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { create, RawClient, request } from "./raw-client.ts";

const COMMAND = join(import.meta.dirname, "../bin/quorate-keeper.js");
vi.setConfig({ testTimeout: 180_000 });

function workplace() {
  const root = mkdtempSync(join(tmpdir(), "keeper "));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const run = (...args: string[]): Promise<{ status: unknown; stderr: string }> =>
    new Promise((resolve) => {
      execFile(process.execPath, [COMMAND, ...args], { cwd: root }, (error, _, stderr) =>
        resolve({ status: error?.code ?? 0, stderr }),
      );
    });
  const serve = async (...flags: string[]): Promise<{ server: ServerProcess; port: number }> => {
    const port = await freePort();
    const command = [process.execPath, COMMAND, "serve", "--port", `${port}`, ...flags];
    const server = new ServerProcess(command, root, { says: "clients connect" });
    onTestFinished(() => server.kill());
    await server.start();
    return { server, port };
  };
  return { root, run, serve };
}

async function freeAddresses(count: number): Promise<string[]> {
  const addresses: string[] = [];
  while (addresses.length < count) addresses.push(`127.0.0.1:${await freePort()}`);
  return addresses;
}

async function expectConfig(port: number): Promise<void> {
  const client = await RawClient.open(port);
  expect((await client.call(request(OPCODE.getData, "/config", false))).body.data).toBe("real");
}

it("backs up with an exit status, and restores with the flag on one node or all, through restarts", async () => {
  const { root, run, serve } = workplace();
  const source = await serve();
  await (await RawClient.open(source.port)).call(create("/config", "real"));
  expect(await run("backup", "saved")).toEqual({ status: 0, stderr: "" });
  expect(await run("backup", "saved")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("exists"),
  });
  await source.server.kill();
  expect(await run("backup", "late")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("cannot reach a node"),
  });
  expect(existsSync(join(root, "late"))).toBe(false);
  expect(await run("serve", "--port", "0", "--restore", "saved")).toMatchObject({
    status: 2,
    stderr: expect.stringContaining("already has znodes"),
  });

  for (const restoring of [1, 3]) {
    const peers = await freeAddresses(3);
    const nodes = await Promise.all(
      peers.map((listen, at) =>
        serve(
          `--data=${restoring}-${at}`,
          `--listen=${listen}`,
          `--peers=${peers.join()}`,
          `${at === 0 ? "--advertise" : "--advertise-node"}=${listen}`,
          ...(at < restoring ? ["--restore", "saved"] : []),
        ),
      ),
    );
    await nodes[0]!.server.kill();
    await nodes[0]!.server.start();
    for (const { port } of nodes) await vi.waitFor(() => expectConfig(port), { timeout: 30_000 });
    for (const { server } of nodes) await server.kill();
  }
});

it("gives a backup only to a caller that can read the node's private file", async () => {
  const { root, serve } = workplace();
  await serve();
  const file = join(root, "keeper-data/backup-endpoint.json");
  expect(statSync(file).mode & 0o077).toBe(0);
  const { port } = JSON.parse(readFileSync(file, "utf8")) as { port: number };
  for (const headers of [{}, { "quorate-token": crypto.randomUUID() }]) {
    const response = await fetch(`http://127.0.0.1:${port}`, { headers });
    expect([response.status, await response.text()]).toEqual([403, ""]);
  }
});

it("does not let the nodes' authority stand in for --client-ca", async () => {
  const flags = ["--listen=127.0.0.1:0", "--client-tls=mutual", "--ca=a", "--cert=b", "--key=c"];
  expect(await workplace().run("serve", ...flags)).toEqual({
    status: 2,
    stderr: expect.stringContaining("needs --client-ca"),
  });
});

it("admits the clients of --client-ca, and not those of --ca", async () => {
  const { root, serve } = workplace();
  const node = await (await createAuthority()).issue("127.0.0.1");
  const user = await (await createAuthority()).issue("ada");
  const files = { ca: node.ca, cert: node.cert, key: node.key, "client-ca": user.ca };
  for (const [name, contents] of Object.entries(files)) writeFileSync(join(root, name), contents);
  const { port } = await serve(
    `--listen=127.0.0.1:${await freePort()}`,
    "--client-tls=mutual",
    ...Object.keys(files).flatMap((name) => [`--${name}`, name]),
  );
  const open = (identity: typeof node): Promise<RawClient> =>
    RawClient.open(connect({ host: "127.0.0.1", port, ...identity, ca: node.ca }));
  expect((await (await open(user)).call(create("/a"))).status).toBe(STATUS.ok);
  await expect(open(node)).rejects.toThrow("closed");
});
