/** Follows "Replace a disk" and "Connect a client" of docs/reference/file-system.md. */
import { connectKv } from "@quorate/kv";
import { freePort, startServer } from "@quorate/servers";
import { createClientId, createTcpTransport } from "@quorate/transport/tcp";
import { readdir, rm } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { createFileSystem } from "../src/index.ts";
import { bytesOf } from "./fixtures.ts";
import { installExample } from "./machines.ts";

const FILES = 300;
const CONCURRENCY = 20;
const POLLING = { timeout: 120_000, interval: 250 };
const contentOf = (number) => bytesOf(8_192 + number);

async function startMachine(name, list) {
  const probes = await freePort();
  let directory;
  const server = await startServer("files", async (project, port) => {
    await installExample(project);
    directory = join(project, name);
    return {
      command: [process.execPath, "machine.mjs", name, list, `${port}`, "60000", `${probes}`],
      ready: { says: "files are at" },
    };
  });
  onTestFinished(() => server.stop());
  const isCaughtUp = async () => (await fetch(`http://127.0.0.1:${probes}/caught-up`)).ok;
  return { process: server.process, directory, isCaughtUp };
}

async function connect(addresses) {
  const kv = await connectKv(addresses);
  onTestFinished(() => kv.stop());
  const peers = Object.fromEntries(addresses.map((address) => [address, address]));
  const transport = createTcpTransport({ nodeId: createClientId(), clusterId: "quorate", peers });
  onTestFinished(() => transport.stop());
  await transport.start();
  return createFileSystem({}, { kv, transport });
}

async function forEachFile(action) {
  for (let first = 0; first < FILES; first += CONCURRENCY)
    await Promise.all(Array.from({ length: CONCURRENCY }, (_, at) => action(first + at)));
}

it.each([
  ["the whole disk", ""],
  ["the blocks", "blocks"],
  ["the metadata", "metadata"],
])("replacing %s of every machine in turn loses no file", async (_, subdirectory) => {
  const addresses = [];
  for (let at = 0; at < 3; at++) addresses.push(`127.0.0.1:${await freePort()}`);
  const list = addresses.map((address, at) => `n${at}=${address}`).join();
  const machines = await Promise.all(addresses.map((_address, at) => startMachine(`n${at}`, list)));
  const fs = await connect(addresses);
  const untilSafe = () =>
    vi.waitFor(async () => {
      for (const { isCaughtUp } of machines) expect(await isCaughtUp()).toBe(true);
      const { missing, underReplicated, nodes } = await fs.health();
      expect(missing + underReplicated).toBe(0);
      expect(nodes.filter(({ isDead, isUnchecked }) => isDead || isUnchecked)).toEqual([]);
    }, POLLING);
  await fs.makeDirectory("/photos");
  await forEachFile((number) => fs.writeFile(`/photos/${number}`, contentOf(number)));
  await untilSafe();

  for (const { process: machine, directory } of machines) {
    await machine.kill();
    await rm(join(directory, subdirectory), { recursive: true });
    await machine.start();
    await untilSafe();
    const names = await readdir(join(directory, "blocks"));
    expect(names.filter((name) => /^[\da-f]+-\d+\./.test(name))).toHaveLength(FILES);
  }

  await forEachFile(async (number) => {
    expect((await fs.readFile(`/photos/${number}`)).equals(contentOf(number))).toBe(true);
  });
});
