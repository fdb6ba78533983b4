import { createSocket, type Socket } from "node:dgram";
import { once } from "node:events";
import { createServer } from "node:net";
import { integerBetween, systemRandom } from "@quorate/runtime";

/**
 * This range is below the ephemeral ports (from 32,768 on Linux). While a server is down, an
 * outgoing connection could take an ephemeral port, even a connection to that same server.
 */
const FIRST_PORT = 20_000;
const LAST_PORT = 31_999;
const MAX_ATTEMPTS = 1_000;
const HOST = "127.0.0.1";

/**
 * Returns a free port on 127.0.0.1, for servers that cannot pick their own (port 0) or that need
 * the same port after a restart. No other call on this machine returns it until this thread exits.
 *
 * @param count The number of consecutive ports to reserve, starting at the returned one.
 */
export async function freePort(count: number = 1): Promise<number> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const first = integerBetween(systemRandom, FIRST_PORT, LAST_PORT - count + 1);
    if (await reserve(first, count)) return first;
  }
  throw new Error(`no free ports from ${FIRST_PORT} to ${LAST_PORT}`);
}

/** Reserves free TCP ports by binding the UDP ports with the same numbers, as clusters do. */
async function reserve(first: number, count: number): Promise<boolean> {
  const reservations: Socket[] = [];
  try {
    for (let port = first; port < first + count; port++) {
      const socket = createSocket("udp4").unref();
      reservations.push(socket);
      await once(socket.bind(port, HOST), "listening");
      const probe = createServer();
      await once(probe.listen(port, HOST), "listening");
      await once(probe.close(), "close");
    }
    return true;
  } catch {
    for (const socket of reservations) socket.close();
    return false;
  }
}
