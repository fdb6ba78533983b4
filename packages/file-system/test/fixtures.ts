import { startLocalKv } from "@quorate/kv/local";
import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, onTestFinished, vi } from "vitest";
import { createFileSystem, createStorageNode } from "../src/index.ts";

export const until = (check) => vi.waitFor(check, { timeout: 60_000, interval: 20 });

/** Returns deterministic bytes in which no two chunks are equal. */
export function bytesOf(length) {
  const words = new Uint32Array(Math.floor(length / 4) + 1);
  for (let at = 0; at < words.length; at++) words[at] = Math.imul(at + length, 0x9e_37_79_b1);
  return Buffer.from(words.buffer, 0, length);
}

export async function namesIn(fs, path) {
  const names = [];
  for await (const { name } of fs.list(path)) names.push(name);
  return names;
}

/** Starts the storage nodes n0, n1, ... in two zones, and a client. `wrap` wraps each disk. */
export async function inMemory(count = 3, options = {}, wrap = (disk) => disk) {
  const metadata = await startLocalKv();
  onTestFinished(() => metadata[Symbol.asyncDispose]());
  const network = createMemoryNetwork();
  const worldOf = async (name) => {
    const transport = network.transport(name);
    await transport.start();
    onTestFinished(() => transport.stop());
    return { transport, kv: await metadata.client(), fileSystem: new MemoryFileSystem() };
  };
  const nodes = {};
  for (let at = 0; at < count; at++) {
    const world = await worldOf(`n${at}`);
    const start = async (other = {}) => {
      const node = createStorageNode(
        { directory: "/b", zone: `z${at % 2}`, deadAfterMs: 300, ...options },
        { ...world, fileSystem: wrap(world.fileSystem), ...other },
      );
      onTestFinished(() => node.stop());
      await node.start();
      return node;
    };
    const files = async () =>
      (await world.fileSystem.list("/b")).filter((name) => name.includes("."));
    nodes[`n${at}`] = { disk: world.fileSystem, start, files, node: await start() };
  }
  const world = await worldOf("client");
  const fs = createFileSystem(options, world);
  const hasFiles = (wanted) =>
    until(async () =>
      expect(
        (await Promise.all(Object.values(nodes).map(({ files }) => files()))).flat(),
      ).toHaveLength(wanted),
    );
  return { fs, nodes, world, hasFiles };
}
