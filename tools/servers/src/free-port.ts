import { once } from "node:events";
import { createServer } from "node:net";
import { integerBetween, systemRandom } from "@quorate/runtime";

/**
 * This range is below the ephemeral ports (from 32,768 on Linux). While a server is down, an
 * outgoing connection could take an ephemeral port, even a connection to that same server.
 */
const [FIRST_PORT, LAST_PORT] = [20_000, 31_999];

/** Ports are tried in sequence, so two servers that are not yet listening never share one. */
let nextPort = integerBetween(systemRandom, FIRST_PORT, LAST_PORT);

/**
 * Returns a currently free port on 127.0.0.1, for servers that cannot pick their own (port 0) or
 * that need the same port after a restart. Another program may take it before the server binds it.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const server = createServer();
    const port = nextPort;
    nextPort = port === LAST_PORT ? FIRST_PORT : port + 1;
    try {
      await once(server.listen(port, "127.0.0.1"), "listening");
    } catch {
      continue; // port in use: try the next one
    }
    await once(server.close(), "close");
    return port;
  }
}
