import { once } from "node:events";
import { createServer, type Server, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

/** The body of every healthy response. */
export const BODY = "x".repeat(128);
/** The route for active health checks. It does none of the application's work. */
export const HEALTH_PATH = "/health";

const WORK_MS = 5;
/** Shorter than any read timeout, so that only the caller's deadline ends a trickling body. */
const TRICKLE_BYTE_MS = 100;
/** A flapping server is down for this long, then up for as long. */
const FLAP_MS = 1_000;

/** How a server behaves once it has broken. */
export interface Fault {
  /** Responds to a request that arrives `brokenMs` after the server broke. */
  readonly respond: (response: ServerResponse, brokenMs: number) => void;
  /** Whether the health route is broken in the same way. */
  readonly breaksHealth: boolean;
}

export const FAULTS = {
  hang: { respond: () => {}, breaksHealth: true },
  // The health route does not use the database.
  lostDatabase: { respond: (response) => response.writeHead(500).end(), breaksHealth: false },
  // A rate limiter exempts the health route.
  rateLimit: { respond: (response) => response.writeHead(429).end(), breaksHealth: false },
  // The wrong application has none of the routes.
  misdeployed: { respond: (response) => response.writeHead(404).end(), breaksHealth: true },
  reset: { respond: (response) => response.socket?.resetAndDestroy(), breaksHealth: true },
  // The health route has no body to trickle.
  trickle: { respond: trickle, breaksHealth: false },
  flap: { respond: flap, breaksHealth: true },
  // Redis responds like this.
  otherProtocol: {
    respond: (response) => response.socket?.end("-ERR unknown command\r\n"),
    breaksHealth: true,
  },
} as const satisfies Record<string, Fault>;

/** HTTP servers on 127.0.0.1, in this process. All are healthy at first. */
export interface FaultyServers {
  readonly ports: readonly number[];
  /** Gives the first `count` servers a fault. */
  break(count: number, fault: Fault): void;
  /** The number of POSTs that have reached any of the servers. */
  posts(): number;
  stop(): Promise<void>;
}

export async function startFaultyServers(total: number): Promise<FaultyServers> {
  let broken: { count: number; fault: Fault; since: number } | undefined;
  let posts = 0;
  const servers = Array.from({ length: total }, (_, index) =>
    createServer({ keepAliveTimeout: 0 }, (request, response) => {
      if (request.method === "POST") posts++;
      request.resume();
      const isCheck = request.url === HEALTH_PATH;
      if (broken && index < broken.count && (!isCheck || broken.fault.breaksHealth)) {
        broken.fault.respond(response, performance.now() - broken.since);
      } else if (isCheck) response.end();
      else work(response);
    }),
  );
  await Promise.all(servers.map((server) => once(server.listen(0, "127.0.0.1"), "listening")));
  return {
    ports: servers.map((server) => (server.address() as AddressInfo).port),
    break: (count, fault) => {
      broken = { count, fault, since: performance.now() };
    },
    posts: () => posts,
    stop: async () => {
      await Promise.all(servers.map(close));
    },
  };
}

function work(response: ServerResponse): void {
  setTimeout(() => response.end(BODY), WORK_MS);
}

function trickle(response: ServerResponse): void {
  response.writeHead(200, { "content-length": BODY.length }).flushHeaders();
  let sent = 0;
  const timer = setInterval(() => {
    if (sent < BODY.length) response.write(BODY.charAt(sent++));
    else response.end();
  }, TRICKLE_BYTE_MS);
  response.once("close", () => clearInterval(timer));
}

function flap(response: ServerResponse, brokenMs: number): void {
  if (brokenMs % (2 * FLAP_MS) < FLAP_MS) response.writeHead(503).end();
  else work(response);
}

async function close(server: Server): Promise<void> {
  const closed = once(server.close(), "close");
  server.closeAllConnections();
  await closed;
}
