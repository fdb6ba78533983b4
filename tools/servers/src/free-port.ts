import { once } from "node:events";
import { createServer } from "node:net";
import { integerBetween, systemRandom } from "@quorate/runtime";

/**
 * Below the ports that systems give to outgoing connections (Linux: from 32,768): one of those could be
 * taken while a server is away, even by a client that dials it.
 */
const [FIRST_PORT, LAST_PORT] = [20_000, 31_999];

/** Ports are tried in sequence, so that two servers that do not listen yet never get the same one. */
let nextPort = integerBetween(systemRandom, FIRST_PORT, LAST_PORT);

/**
 * A port of 127.0.0.1 that is free at this moment, for servers that cannot choose one themselves (port
 * 0) or keep theirs through restarts; another program may take it meanwhile.
 */
export async function freePort(): Promise<number> {
  for (;;) {
    const server = createServer();
    const port = nextPort;
    nextPort = port === LAST_PORT ? FIRST_PORT : port + 1;
    try {
      await once(server.listen(port, "127.0.0.1"), "listening");
    } catch {
      continue; // taken: another
    }
    await once(server.close(), "close");
    return port;
  }
}
