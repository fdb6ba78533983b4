import { afterAll, expect, it } from "vitest";
import { createMemoryNetwork } from "../src/index.ts";
import { createTcpTransport, toDuplex } from "../src/tcp/index.ts";

const typo = { typo: true };
const options = { nodeId: "a", clusterId: "test" };
const address = { host: "127.0.0.1", port: 0 };
const tls = { ca: "ca", cert: "cert", key: "key", ...typo };
const node = createTcpTransport({ ...options, listen: address, drainTimeoutMs: 0 });
await node.start();
node.onStream("stream", async () => {});
afterAll(() => node.stop());

it.each<[string, () => unknown]>([
  ["createMemoryNetwork", () => createMemoryNetwork(typo)],
  ["its dependencies", () => createMemoryNetwork({}, typo)],
  ["latencyMs", () => createMemoryNetwork({ latencyMs: { min: 1, max: 2, ...typo } })],
  ["createTcpTransport", () => createTcpTransport({ ...options, ...typo })],
  ["the dependencies of createTcpTransport", () => createTcpTransport(options, typo)],
  ["listen", () => createTcpTransport({ ...options, listen: { port: 0, ...typo } })],
  ["tls", () => createTcpTransport({ ...options, tls })],
  ["reloadTls", () => node.reloadTls(tls)],
  ["request", () => node.request("a", "call", new Uint8Array(), typo)],
  ["openStream", () => node.openStream("a", "stream", typo)],
  ["identify", () => node.identify(node.address, typo)],
  ["toDuplex", async () => toDuplex(await node.openStream("a", "stream"), typo)],
])("%s rejects an unknown option, and lists the valid ones", async (_name, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.]*typo"; valid options: \w/),
  });
});
