import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { onTestFinished } from "vitest";

export interface Relay {
  port: number;
  /** The next connection to send this text goes silent in both directions just before it. */
  hangAt?: string | undefined;
  /** Whether a connection has gone silent, and its client has not closed it yet. */
  isHanging?: boolean;
}

/** Forwards connections to a local port until the test ends. */
export async function startRelay(target: () => number): Promise<Relay> {
  const relay: Relay = { port: 0 };
  const sockets: Socket[] = [];
  const server = createServer({ noDelay: true }, (client) => {
    const upstream = connect({ host: "127.0.0.1", port: target(), noDelay: true });
    let isHung = false;
    client.on("close", () => {
      if (isHung) relay.isHanging = false;
    });
    for (const [from, to] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      sockets.push(from);
      from.on("error", () => {}).on("close", () => isHung || to.end());
      from.on("data", (bytes: Buffer) => {
        if (isHung) return;
        const at = from === client && relay.hangAt ? bytes.indexOf(relay.hangAt) : -1;
        isHung = at >= 0;
        if (isHung) [relay.hangAt, relay.isHanging] = [undefined, true];
        to.write(isHung ? bytes.subarray(0, at) : bytes);
      });
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  relay.port = (server.address() as AddressInfo).port;
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return relay;
}
