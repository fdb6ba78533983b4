import { once } from "node:events";
import { connect, createServer, type Server, type Socket } from "node:net";
import { systemClock } from "@quorate/runtime";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { HEALTHY, Link } from "../src/link.ts";

const FORWARD_BLOCKED = { ...HEALTHY, forward: "blocked" } as const;
const BACKWARD_BLOCKED = { ...HEALTHY, backward: "blocked" } as const;
const BLOCKED = { forward: "blocked", backward: "blocked", delayMs: 0 } as const;

/** A socket that records the data it receives. */
class Endpoint {
  readonly socket: Socket;
  received = "";

  constructor(socket: Socket) {
    this.socket = socket;
    socket.on("error", () => {});
    socket.on("data", (bytes) => (this.received += String(bytes)));
  }

  /** Resolves when the received data ends with `text`. */
  async waitFor(text: string): Promise<void> {
    while (!this.received.endsWith(text)) await once(this.socket, "data");
  }

  async closed(): Promise<void> {
    if (!this.socket.closed) await once(this.socket, "close");
  }
}

describe("Link", () => {
  let server: Server;
  let link: Link;
  let accepted: Socket[];
  let endpoints: Endpoint[];

  beforeEach(async () => {
    accepted = [];
    endpoints = [];
    server = createServer((socket) => {
      socket.on("error", () => {});
      accepted.push(socket);
    });
    await once(server.listen(0, "127.0.0.1"), "listening");
    link = await Link.listen(portOf(server));
  });

  afterEach(async () => {
    await link.close();
    for (const socket of [...accepted, ...endpoints.map((endpoint) => endpoint.socket)])
      socket.destroy();
    server.close();
    await once(server, "close");
  });

  async function dial(port: number): Promise<Endpoint> {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect");
    const endpoint = new Endpoint(socket);
    endpoints.push(endpoint);
    return endpoint;
  }

  async function accept(): Promise<Endpoint> {
    if (accepted.length === 0) await once(server, "connection");
    return new Endpoint(accepted.shift()!);
  }

  /** Both ends of a connection through the link. */
  async function connectPair(): Promise<{ readonly client: Endpoint; readonly peer: Endpoint }> {
    const client = await dial(link.port);
    return { client, peer: await accept() };
  }

  /** Makes round trips that bypass the link, giving unblocked data time to arrive. */
  async function waitRoundTrips(): Promise<void> {
    const client = await dial(portOf(server));
    const peer = await accept();
    for (let round = 1; round <= 50; round++) {
      client.socket.write("x");
      await peer.waitFor("x".repeat(round));
      peer.socket.write("y");
      await client.waitFor("y".repeat(round));
    }
  }

  it("forwards data in both directions and propagates a close when healthy", async () => {
    const { client, peer } = await connectPair();
    client.socket.write("to you");
    await peer.waitFor("to you");
    peer.socket.write("and back");
    await client.waitFor("and back");
    client.socket.destroy();
    await peer.closed();
    expect(peer.socket.closed).toBe(true);
  });

  it("buffers a blocked direction until it reopens, without affecting the other", async () => {
    const { client, peer } = await connectPair();
    link.state = FORWARD_BLOCKED;
    client.socket.write("late");
    peer.socket.write("in time");
    await client.waitFor("in time");
    await waitRoundTrips();
    expect(peer.received).toBe("");
    link.state = BACKWARD_BLOCKED;
    await peer.waitFor("late");
    peer.socket.write("!");
    await waitRoundTrips();
    expect(client.received).toBe("in time");
    link.state = HEALTHY;
    await client.waitFor("in time!");
    expect(client.received).toBe("in time!");
  });

  it("does not propagate a close across a partition", async () => {
    const { client, peer } = await connectPair();
    link.state = FORWARD_BLOCKED;
    client.socket.write("final data");
    client.socket.destroy();
    await waitRoundTrips();
    expect([peer.received, peer.socket.closed]).toEqual(["", false]);
    link.state = HEALTHY;
    await peer.closed();
    expect(peer.received).toBe("final data");
  });

  it.each([FORWARD_BLOCKED, BACKWARD_BLOCKED, BLOCKED])(
    "%j: a new connection reaches the peer once both directions are open",
    async (state) => {
      link.state = state;
      const client = await dial(link.port);
      client.socket.write("hello");
      await waitRoundTrips();
      expect(accepted).toEqual([]);
      link.state = HEALTHY;
      const peer = await accept();
      await peer.waitFor("hello");
      expect(peer.received).toBe("hello");
    },
  );

  it("a new connection that is closed while blocked never reaches the peer", async () => {
    link.state = BLOCKED;
    const client = await dial(link.port);
    client.socket.destroy();
    await waitRoundTrips();
    link.state = HEALTHY;
    const { peer } = await connectPair();
    peer.socket.write("the only one");
    await endpoints.at(-1)!.waitFor("the only one");
    expect(accepted).toEqual([]);
  });

  it("applies the delay in each direction", async () => {
    const { client, peer } = await connectPair();
    link.state = { ...HEALTHY, delayMs: 40 };
    const sentMs = systemClock.now();
    client.socket.write("ping");
    await peer.waitFor("ping");
    expect(systemClock.now() - sentMs).toBeGreaterThanOrEqual(40);
    peer.socket.write("pong");
    await client.waitFor("pong");
    expect(systemClock.now() - sentMs).toBeGreaterThanOrEqual(80);
  });

  it("bytes are never reordered, however the delay changes", async () => {
    const { client, peer } = await connectPair();
    const lines = Array.from({ length: 200 }, (_, index) => `line ${index}\n`);
    for (const [index, line] of lines.entries()) {
      link.state = { ...HEALTHY, delayMs: (index * 7) % 20 };
      client.socket.write(line);
      await new Promise(setImmediate);
    }
    await peer.waitFor(lines.at(-1)!);
    expect(peer.received).toBe(lines.join(""));
  });

  it("loses no data when the sender exceeds the buffer limit", async () => {
    const { client, peer } = await connectPair();
    link.state = FORWARD_BLOCKED;
    const bytes = "0123456789abcdef".repeat(192 * 1_024); // 3 MiB
    client.socket.write(bytes);
    client.socket.write("$");
    await waitRoundTrips();
    link.state = HEALTHY;
    await peer.waitFor("$");
    expect(peer.received.length).toBe(bytes.length + 1);
    expect(peer.received === `${bytes}$`).toBe(true);
  });
});

function portOf(server: Server): number {
  return (server.address() as { readonly port: number }).port;
}
