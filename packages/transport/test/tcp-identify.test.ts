import { once } from "node:events";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { VirtualClock } from "@quorate/runtime/testing";
import { createAuthority } from "@quorate/servers/certificates";
import { describe, expect, it, onTestFinished } from "vitest";
import { createClientId, type TcpAddress } from "../src/tcp/index.ts";
import { tcpClient, tcpNode } from "./tcp-node.ts";

const authority = await createAuthority();

async function otherServer(onSocket: (socket: Socket) => void): Promise<TcpAddress> {
  const server = createServer((socket) => onSocket(socket.on("error", () => {}).resume()));
  onTestFinished(() => void server.close());
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { host: "127.0.0.1", port: (server.address() as AddressInfo).port };
}

function failure(code: string, message: RegExp): object {
  return { code, message: expect.stringMatching(message) };
}

describe("identify", () => {
  it("returns the ID of the node at an alias, before start, and adds no peer", async () => {
    const node = tcpNode("db1.internal:7001");
    await node.start();
    const events: unknown[] = [];
    node.onPeer((event) => events.push(event));
    const client = tcpClient("client");
    expect(await client.identify(`localhost:${node.address.port}`)).toBe("db1.internal:7001");
    expect([events, node.metrics().peers, client.metrics().peers]).toEqual([[], {}, {}]);
  });

  it("returns the caller's own ID for its own address", async () => {
    const node = tcpNode("alice");
    await node.start();
    expect(await node.identify(node.address)).toBe("alice");
  });

  it("works with TLS for a client ID, and requires the node's certificate to name the node", async () => {
    const tls = await authority.issue("db1.internal");
    const genuine = tcpNode("db1.internal:7001", { tls });
    const misnamed = tcpNode("db2.internal:7001", { tls });
    await Promise.all([genuine.start(), misnamed.start()]);
    const client = tcpClient(createClientId(), { tls: await authority.issue("app") });
    expect(await client.identify(genuine.address)).toBe("db1.internal:7001");
    await expect(client.identify(misnamed.address)).rejects.toMatchObject(
      failure("refused", /does not name db2\.internal:7001/),
    );
  });

  it("names a refused connection, another cluster and another kind of server", async () => {
    const client = tcpClient("client");
    const foreign = tcpNode("alice", { clusterId: "other" });
    await foreign.start();
    const { address } = foreign;
    await expect(client.identify(address)).rejects.toMatchObject(
      failure("refused", /127\.0\.0\.1:\d+: alice belongs to cluster other/),
    );
    await foreign.stop();
    await expect(client.identify(address)).rejects.toMatchObject(
      failure("unreachable", /connection refused/),
    );
    const http = await otherServer((socket) => socket.end("HTTP/1.1 400 Bad Request\r\n\r\n"));
    await expect(client.identify(http)).rejects.toMatchObject(
      failure("unreachable", /not a Quorate node/),
    );
  });

  it("points to the tls option if only one side has it", async () => {
    const secure = tcpNode("alice", { tls: await authority.issue("alice") });
    const plain = tcpNode("bob");
    await Promise.all([secure.start(), plain.start()]);
    const mismatch = failure("unreachable", /the tls option/);
    await expect(plain.identify(secure.address)).rejects.toMatchObject(mismatch);
    await expect(secure.identify(plain.address)).rejects.toMatchObject(mismatch);
  });

  it("stops waiting for a silent server on timeout, abort and stop", async () => {
    const silent = await otherServer(() => {});
    const clock = new VirtualClock();
    const client = tcpClient("client", {}, { clock });
    const caller = new AbortController();
    const outcomes = Promise.allSettled([
      client.identify(silent, { timeoutMs: 100 }),
      client.identify(silent, { signal: caller.signal }),
      client.identify(silent),
    ]);
    caller.abort("cancelled");
    await clock.advance(100);
    await client.stop();
    expect(await outcomes).toMatchObject([
      { reason: failure("unreachable", /within 100 ms/) },
      { reason: "cancelled" },
      { reason: { code: "stopped" } },
    ]);
  });
});
