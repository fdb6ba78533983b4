import { fork } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { closedLoop, type Work } from "@quorate/bench";
import { createTcpTransport } from "@quorate/transport/tcp";

/** Requests of 256 bytes, which another process echoes. */
export default async function start(_directory: string, callers: number): Promise<Work> {
  const server = fork(join(import.meta.dirname, "echo-process.ts"));
  const [port] = (await once(server, "message")) as [number];
  const peers = { server: { host: "127.0.0.1", port } };
  const transport = createTcpTransport({ nodeId: "client", clusterId: "bench", peers });
  await transport.start();
  const message = new Uint8Array(256);
  return closedLoop(callers, () => transport.request("server", "echo", message));
}
