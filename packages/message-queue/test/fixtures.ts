import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { once } from "node:events";
import { connect } from "node:net";
import { expect, onTestFinished, vi } from "vitest";
import { encodeBatch } from "../src/core/record-batch.ts";
import { createMessageQueue } from "../src/index.ts";
import { APIS } from "../src/kafka/messages.generated.ts";
import { WireReader, WireWriter } from "../src/kafka/wire.ts";

export const until = (look) => vi.waitFor(look, { timeout: 60_000, interval: 10 });
export const upTo = (length) => Array.from({ length }, (_, at) => at);

export async function started(options = {}, dependencies = {}) {
  const queue = await createMessageQueue({ checkpointBytes: 65_536, ...options }, dependencies);
  onTestFinished(() => queue.close());
  return queue;
}

export async function valuesOf(messages) {
  const values = [];
  for await (const { value } of messages) values.push(value);
  return values;
}

export async function threeNodes(options = {}) {
  const network = createMemoryNetwork();
  const voters = ["n1", "n2", "n3"];
  const transportOf = async (name) => {
    const transport = network.transport(name);
    await transport.start();
    onTestFinished(() => transport.stop());
    return transport;
  };
  const nodes = await Promise.all(
    voters.map(async (name) => {
      const world = { transport: await transportOf(name), fileSystem: new MemoryFileSystem() };
      const start = () =>
        started({ directory: "/q", voters, electionTimeoutMs: 400, ...options }, world);
      return { ...world, name, start, queue: await start() };
    }),
  );
  const leader = () =>
    until(() => {
      const found = nodes.find(({ queue }) => queue.raft.status().role === "leader");
      expect(found).toBeDefined();
      return found;
    });
  return { nodes, voters, leader, transportOf };
}

export function batchOf(values, sender?, attributes?) {
  const records = values.map((value) => ({
    key: null,
    value: Buffer.from(`${value}`),
    headers: [],
    timestampMs: 1,
  }));
  return encodeBatch(records, sender, attributes);
}

/** A connection that sends what no client would, without waiting for answers. */
export async function rawClient(port) {
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  await once(socket, "connect");
  onTestFinished(() => void socket.destroy());
  const waiting = [];
  let rest = Buffer.alloc(0);
  socket.on("data", (chunk) => {
    for (
      rest = Buffer.concat([rest, chunk]);
      rest.length >= 4 && rest.length >= 4 + rest.readInt32BE();
    ) {
      waiting.shift()(rest.subarray(4, 4 + rest.readInt32BE()));
      rest = rest.subarray(4 + rest.readInt32BE());
    }
  });
  const closed = new Promise((resolve) => socket.on("close", () => resolve("closed")));
  let asked = 0;
  const ask = async (name, request) => {
    const api = APIS.find((each) => each.name === name);
    const [version, id] = [name === "Fetch" ? 12 : api.versions[1], ++asked];
    const writer = new WireWriter(api, version);
    for (const [value, width] of [
      [api.key, 2],
      [version, 2],
      [id, 4],
      [-1, 2],
    ])
      writer.integer(value, width);
    writer.structure([], {});
    writer.structure(api.request, request);
    socket.write(Buffer.concat(writer.finish()));
    const frame = await Promise.race([closed, new Promise((resolve) => waiting.push(resolve))]);
    if (frame === "closed") return frame;
    expect(frame.readInt32BE()).toBe(id);
    const reader = new WireReader(frame.subarray(4), api, version);
    reader.structure([]);
    return reader.structure(api.response);
  };
  const produce = async (records, transactionalId = null) => {
    const topicData = [{ name: "t", partitionData: [{ index: 0, records }] }];
    return (await ask("Produce", { acks: -1, transactionalId, topicData })).responses[0]
      .partitionResponses[0];
  };
  const fetch = async (fetchOffset, { partitionMaxBytes = 1e6, ...request } = {}) => {
    const topics = [{ topic: "t", partitions: [{ partition: 0, fetchOffset, partitionMaxBytes }] }];
    return (await ask("Fetch", { topics, ...request })).responses[0].partitions[0];
  };
  return { socket, closed, ask, produce, fetch };
}
