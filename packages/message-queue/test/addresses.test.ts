import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { connect } from "node:net";
import { expect, it, onTestFinished, vi } from "vitest";
import { createMessageQueue } from "../src/index.ts";
import { serveKafka } from "../src/kafka/serve-kafka.ts";

it.each([
  { listen: "127.0.0.1:0", advertise: "kafka.test:19" },
  { listen: { port: 0 }, advertise: { host: "kafka.test", port: 19 } },
])("the Kafka server accepts the addresses %j", async (options) => {
  await using queue = await createMessageQueue();
  const { address, port } = await serveKafka(queue, options);
  expect(address).toBe("kafka.test:19");
  expect(port).not.toBe(9_092);
});

it("nodes that list each other in peers form one queue", async () => {
  const network = createMemoryNetwork();
  const start = async (name: string, peers: string[]) => {
    const transport = network.transport(name);
    await transport.start();
    onTestFinished(() => transport.stop());
    const options = { directory: "/queue", peers, electionTimeoutMs: 200, heartbeatMs: 20 };
    return createMessageQueue(options, { transport, fileSystem: new MemoryFileSystem() });
  };
  await using a = await start("a", ["b"]);
  await using b = await start("b", ["b", "a"]);
  await a.createTopic("orders");
  expect(await b.topics()).toMatchObject([{ name: "orders" }]);
});

it.each([
  [{ join: "a:1" }, "require a directory"],
  [{ peers: ["a:1"] }, "require a directory"],
  [{ voters: ["a"] }, "voters requires a directory, and a transport"],
])("%j never starts a separate queue", async (options, message) => {
  await expect(createMessageQueue(options as never)).rejects.toThrow(message);
});

it("onClientError is called when the server closes a connection", async () => {
  await using queue = await createMessageQueue();
  const onClientError = vi.fn<() => void>();
  const { port } = await serveKafka(queue, { port: 0, onClientError });
  const socket = connect(port, "127.0.0.1").on("error", () => {});
  socket.resume().write("not a Kafka request");
  await new Promise((resolve) => socket.on("close", resolve));
  expect(onClientError).toHaveBeenCalled();
});
