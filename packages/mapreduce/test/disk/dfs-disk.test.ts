import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
import { dfsTree } from "../../src/disk/dfs-disk.ts";
import { textLines } from "../../src/input/text-input.ts";

/** Responds with the `body` query parameter. It needs its own thread, because reads block. */
const SERVER = `
const server = require("node:http").createServer((request, response) => {
  response.end(new URL(request.url, "http://localhost").searchParams.get("body"));
});
server.listen(0, "127.0.0.1", () => {
  require("node:worker_threads").parentPort.postMessage(server.address().port);
});`;

let server: Worker;
let port: number;
beforeAll(async () => {
  server = new Worker(SERVER, { eval: true, execArgv: [] });
  [port] = (await once(server, "message")) as [number];
});
afterAll(() => server.terminate());
afterEach(() => vi.unstubAllEnvs());

const split = (): Promise<unknown> => textLines("dfs:/logs").splits({ splitBytes: 100 });

it.each(["<html></html>", "null", '{"FileStatus":{"type":"FILE","pathSuffix":""}}'])(
  "the WebHDFS response %s is an error, not an empty file",
  async (body) => {
    vi.stubEnv("QUORATE_DFS", `http://127.0.0.1:${port}/?body=${encodeURIComponent(body)}`);
    await expect(split()).rejects.toThrow("an invalid GETFILESTATUS result");
  },
);

it("a search requests the type of a path once, and none that a listing has reported", () => {
  const respond = (body: object) =>
    vi.stubEnv("QUORATE_DFS", `http://127.0.0.1:${port}/?body=${JSON.stringify(body)}`);
  const entry = (type: string, pathSuffix = "") => ({ type, pathSuffix, length: 0 });
  const tree = dfsTree();
  const entries = [entry("FILE", "a"), entry("SYMLINK", "link")];
  respond({ FileStatus: entry("DIRECTORY"), FileStatuses: { FileStatus: entries } });
  expect(tree.exists("dfs:/logs")).toBe(true);
  expect(tree.list("dfs:/logs")).toEqual(["a", "link"]);
  expect(tree.isDirectory("dfs:/logs/link")).toBe(true);
  respond({});
  expect(["dfs:/logs", "dfs:/logs/a"].map(tree.isDirectory)).toEqual([true, false]);
  expect(() => dfsTree().exists("dfs:/logs")).toThrow("an invalid GETFILESTATUS result");
});

it("a password in QUORATE_DFS is rejected without appearing in the message", async () => {
  vi.stubEnv("QUORATE_DFS", `http://user:example-password@127.0.0.1:${port}`);
  await expect(split()).rejects.toThrow(/^(?!.*example-password).*without credentials/);
});
