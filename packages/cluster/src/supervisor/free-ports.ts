import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { integerBetween, systemRandom } from "@quorate/runtime";
import { ClusterError } from "../cluster-error.ts";

/**
 * Below the ports that systems give to outgoing connections (Linux: from 32,768): one of those could
 * be taken while a node is away, even by a peer that dials it.
 */
const [FIRST, LAST] = [20_000, 31_999];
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
  const ports = new Set<number>();
  for (let attempt = 0; ports.size < count; attempt++) {
    if (attempt === MAX_ATTEMPTS) {
      throw new ClusterError("not-ready", `no free ports from ${FIRST} to ${LAST}`);
    }
    const port = integerBetween(systemRandom, FIRST, LAST);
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

/** Whether nobody listens there on 127.0.0.1. */
export async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  try {
    await once(server.listen(port, HOST), "listening");
  } catch {
    return false;
  }
  await once(server.close(), "close");
  return true;
}

/** Those below may be free, and not for everybody. */
const FIRST_FOR_ALL = 1_024;

/** For whoever has much to do before a server listens. @throws {ClusterError} `address-in-use`. */
export async function requireFree(port: number): Promise<void> {
  if (port >= FIRST_FOR_ALL && !(await isFree(port))) throw portInUse(port);
}

/**
 * Has a server listen on 127.0.0.1, by default on any free port. Resolves with its address.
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

/** Whether only this machine reaches whoever listens there. */
export function isLoopback(host: string): boolean {
  return host === "localhost" || host === "::1" || /^127(\.\d+){3}$/.test(host);
}
