import { expect, it } from "vitest";
import { nextPeerEvent } from "../src/compliance/events.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const COUNT = 2_000;
/** Longer than a test may run, so a test fails if `stop` waits for a deadline. */
const OPTIONS = { flushTimeoutMs: 3_600_000, drainTimeoutMs: 3_600_000 };

/** Declares what must work through a proxy. `startProxy` returns the port that it listens on. */
export function proxyCases(startProxy: (upstreamPort: number) => Promise<number>): void {
  async function connected(drainTimeoutMs = 0) {
    // Each message takes the server a millisecond, so that it reports its progress.
    let busyMs = 0;
    const setTimer = () => ({ cancel() {} });
    const clock = { now: () => busyMs, wallTime: () => 0, setTimer };
    const server = tcpNode("server", { ...OPTIONS, drainTimeoutMs }, { clock });
    await server.start();
    const peers = { server: { port: await startProxy(server.address.port) } };
    const client = tcpClient("client", { ...OPTIONS, drainTimeoutMs, peers });
    for (const node of [client, server]) node.onMessage("m", () => void busyMs++);
    const up = [nextPeerEvent(client, "server", "up"), nextPeerEvent(server, "client", "up")];
    await Promise.all([...up, client.start()]);
    return { client, server };
  }

  it.each([
    ["client", "server"],
    ["server", "client"],
  ])("stop() of the %s delivers and confirms its backlog", async (from, to) => {
    const nodes = await connected();
    for (let at = 0; at < COUNT; at++) nodes[from].send(to, "m", new Uint8Array(10_000));
    await nodes[from].stop();
    expect(nodes[from].explain()).toEqual([]);
    expect(nodes[to].metrics().messagesReceived).toBe(COUNT);
  });

  it("two nodes that stop together do not wait for each other, and report their losses", async () => {
    const { client, server } = await connected();
    client.send("server", "m", new Uint8Array(1));
    server.send("client", "m", new Uint8Array(1));
    await Promise.all([client.stop(), server.stop()]);
    expect([client.explain().length, server.explain().length]).toEqual([1, 1]);
  });

  it("a drain delivers a large response", async () => {
    const { client, server } = await connected(OPTIONS.drainTimeoutMs);
    const stopped = Promise.withResolvers();
    server.onRequest("r", async () => (stopped.resolve(server.stop()), new Uint8Array(1e7)));
    expect((await client.request("server", "r", new Uint8Array())).length).toBe(1e7);
    await stopped.promise;
  });
}
