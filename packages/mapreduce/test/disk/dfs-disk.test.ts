import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { afterAll, afterEach, beforeAll, expect, it, vi } from "vitest";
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

it("a password in QUORATE_DFS is rejected without appearing in the message", async () => {
  vi.stubEnv("QUORATE_DFS", `http://user:example-password@127.0.0.1:${port}`);
  await expect(split()).rejects.toThrow(/^(?!.*example-password).*without credentials/);
});
