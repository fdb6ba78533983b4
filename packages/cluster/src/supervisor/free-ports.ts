import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { integerBetween, systemRandom } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { ClusterError, validate } from "../cluster-error.ts";

/**
 * The range lies below the ephemeral ports (from 32,768 on Linux). An outgoing connection could
 * take an ephemeral port while its node is down, even a connection to that node.
 */
const FIRST_PORT = 20_000;
const LAST_PORT = 31_999;
const MAX_ATTEMPTS = 1_000;
const HOST = "127.0.0.1";
/** The number of recent ports that stay reserved. Beyond it, the oldest reservation is released. */
const MAX_RESERVATIONS = 256;

const reservations: Socket[] = [];

/**
 * Returns distinct ports of 127.0.0.1 that are free now. They are reserved, so that no other call on
 * this machine returns them before their servers listen.
 */
export async function freePorts(count: number): Promise<number[]> {
  validate.argument("count", count, is.integer({ min: 0 }));
  const ports = new Set<number>();
  for (let attempt = 0; ports.size < count; attempt++) {
    if (attempt === MAX_ATTEMPTS) {
      throw new ClusterError("not-ready", `no free ports from ${FIRST_PORT} to ${LAST_PORT}`);
    }
    const port = integerBetween(systemRandom, FIRST_PORT, LAST_PORT);
    if ((await reserve(port)) && (await isFree(port))) ports.add(port);
  }
  return [...ports];
}

/**
 * Reserves a TCP port by binding the UDP port with the same number, which the kernel releases when
 * this process exits. Resolves with false if the port is already reserved.
 */
async function reserve(port: number): Promise<boolean> {
  const socket = createSocket("udp4").unref();
  try {
    await once(socket.bind({ port, address: HOST, exclusive: true }), "listening");
  } catch (error) {
    socket.close();
    // Where UDP is unavailable, the port is used without a reservation.
    return (error as NodeJS.ErrnoException).code !== "EADDRINUSE";
  }
  if (reservations.push(socket) > MAX_RESERVATIONS) reservations.shift()?.close();
  return true;
}

/** Returns true if a server can listen on this port of 127.0.0.1. */
async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  try {
    await once(server.listen(port, HOST), "listening");
  } catch {
    return false;
  }
  await once(server.close(), "close");
  return true;
}

/** Lower ports need privileges, so a failed probe does not mean that they are in use. */
const FIRST_UNPRIVILEGED_PORT = 1_024;

/**
 * Checks a port early, before slow startup work.
 *
 * @throws {ClusterError} `address-in-use`.
 */
export async function requireFree(port: number): Promise<void> {
  if (port >= FIRST_UNPRIVILEGED_PORT && !(await isFree(port))) throw portInUse(port);
}

/**
 * Makes a server listen on 127.0.0.1, by default on any free port. Resolves with its address.
 *
 * @throws {ClusterError} `address-in-use`.
 */
export async function listenLocally(
  server: { listen(at: { readonly host: string; readonly port: number }): Promise<string> },
  port = 0,
): Promise<string> {
  try {
    return await server.listen({ host: HOST, port });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "EADDRINUSE") throw cause;
    throw portInUse(port, { cause });
  }
}

function portInUse(port: number, options?: ErrorOptions): ClusterError {
  const message = `port ${port} is in use by another program: choose another with --port`;
  return new ClusterError("address-in-use", message, options);
}
