import { defineJob, json, runJob, textFiles, utf8 } from "@quorate/mapreduce";
import { LocalLog } from "@quorate/replication";
import { createTcpTransport } from "@quorate/transport/tcp";
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { KvStateMachine, serveKv } from "../../src/index.ts";
import { kvInput, kvSplits } from "../../src/mapreduce/index.ts";
import { createKvClient } from "../../src/client/create-kv-client.ts";
import type { KvClient } from "../../src/client/kv-client.ts";

const STORES = ["east", "west"];
const ending: (() => unknown)[] = [];
let clients: ReadonlyMap<string, KvClient>;
let options: NonNullable<Parameters<typeof kvInput>[0]>;

beforeEach(async () => {
  const own = { nodeId: "n1", clusterId: "words", listen: { host: "127.0.0.1", port: 0 } };
  const transport = createTcpTransport(own);
  await transport.start();
  const logs = STORES.map((store) => {
    const log = new LocalLog(new KvStateMachine(), { nodeId: "n1" });
    return { log, end: serveKv(log, transport, { store }) };
  });
  const nodes = { n1: { host: "127.0.0.1", port: transport.address.port } };
  const client = createTcpTransport({ nodeId: "client", clusterId: "words", peers: nodes });
  await client.start();
  clients = new Map(
    STORES.map((store) => [store, createKvClient({ nodes: ["n1"], store }, { transport: client })]),
  );
  options = { clusterId: "words", nodes, stores: STORES, prefix: "text/" };
  ending.push(async () => {
    for (const kv of clients.values()) await kv.stop();
    await client.stop();
    for (const { log, end } of logs) {
      end();
      log.stop();
    }
    await transport.stop();
  });
});

afterEach(async () => {
  for (const end of ending.splice(0)) await end();
});

/** Counts the words in the values. */
async function count(splits?: Awaited<ReturnType<typeof kvSplits>>): Promise<object> {
  const input = splits ? { ...kvInput(), splits: async () => splits } : kvInput(options);
  const job = defineJob<string, number, string>({
    name: "words",
    input,
    key: utf8,
    value: json(),
    output: textFiles(),
    map: (record, pairs) => {
      for (const word of record.text().split(" ")) pairs.emit(word, 1);
    },
    reduce: (word, ones, write) => write(`${word} ${[...ones].length}`),
  });
  const directory = await mkdtemp(join(tmpdir(), "kv-input-"));
  try {
    await runJob(job, { output: join(directory, "out") });
    const names = (await readdir(join(directory, "out"))).filter((name) =>
      name.startsWith("part-"),
    );
    const texts = await Promise.all(
      names.map((name) => readFile(join(directory, "out", name), "utf8")),
    );
    return Object.fromEntries(
      texts.flatMap((text) => text.match(/.+/g) ?? []).map((line) => line.split(" ")),
    );
  } finally {
    await rm(directory, { recursive: true });
  }
}

it("a job reads each value under the prefix once, of all stores, and nothing else", async () => {
  await clients.get("east")!.put("text/1", "to be or");
  await clients.get("east")!.put("texts", "nobody");
  await clients.get("west")!.put("text/1", "not to be");
  expect(await count()).toEqual({ to: "2", be: "2", or: "1", not: "1" });
});

it("a job does not see writes made after it was planned", async () => {
  const west = clients.get("west")!;
  await west.put("text/1", "before");
  const splits = await kvSplits(options);
  await west.put("text/1", "after");
  await west.put("text/2", "later");
  expect(await count(splits)).toEqual({ before: "1" });
});

it("an input without options or splits throws", async () => {
  await expect(kvInput().splits({ splitBytes: 1 })).rejects.toThrow("kvInput has no store to read");
});
