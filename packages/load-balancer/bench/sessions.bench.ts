/** Restarts four servers in turn behind a proxy, while each of 200 users keeps sending POSTs. */
import { once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { type BenchOptions, defineBench, measured, type Run } from "@quorate/bench";
import { Pool } from "undici";
import { createProxyHandler, type ProxyHandlerOptions } from "../src/http/index.ts";
import { createLoadBalancer, type LoadBalancerOptions } from "../src/index.ts";
import { hasNginx, startNginxWith } from "./support/nginx.ts";

type Front = (ports: readonly number[]) => Promise<{ port: number; stop(): Promise<unknown> }>;
type Counts = Record<"moves" | "failed requests", number>;

const SERVERS = 4;
/** The time after a restart outlasts nginx's `fail_timeout`, so that its keys return too. */
const FULL = { users: 200, pauseMs: 250, downMs: 4_000, upMs: 12_000 };
const QUICK = { users: 2, pauseMs: 10, downMs: 20, upMs: 20 };

async function listen(server: Server, port: number = 0): Promise<number> {
  await once(server.listen(port, "127.0.0.1"), "listening");
  return (server.address() as AddressInfo).port;
}

function quorate(
  options: Omit<LoadBalancerOptions, "endpoints">,
  proxy: ProxyHandlerOptions,
): Front {
  return async (ports) => {
    const endpoints = ports.map((port, at) => {
      return { id: `s${at}`, host: "127.0.0.1", port, zone: at < SERVERS / 2 ? "near" : "far" };
    });
    const handler = createProxyHandler(createLoadBalancer({ ...options, endpoints }), proxy);
    const server = createServer(handler);
    const stop = (): Promise<unknown> =>
      Promise.all([handler.close(), once(server.close(), "close")]);
    return { port: await listen(server), stop };
  };
}

const nginx: Front = (ports) =>
  startNginxWith(
    (port) => `
  upstream servers {
    hash $http_x_user consistent;
    ${ports.map((server) => `server 127.0.0.1:${server};`).join(" ")}
    keepalive 32;
  }
  server {
    listen 127.0.0.1:${port};
    location / { proxy_pass http://servers; proxy_http_version 1.1; proxy_set_header Connection ""; }
  }`,
  );

async function restartAll(start: Front, options: BenchOptions): Promise<Counts> {
  const { users, pauseMs, downMs, upMs } = options.quick ? QUICK : FULL;
  const servers = Array.from({ length: SERVERS }, (_, at) => {
    const server: Server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
      request.resume().on("end", () => {
        // `close` ends only idle connections, and would wait for a busy one as long as it is reused.
        if (!server.listening) response.setHeader("connection", "close");
        response.end(`s${at}`);
      });
    });
    return server;
  });
  const ports = await Promise.all(servers.map((server) => listen(server)));
  const front = await start(ports);
  const pool = new Pool(`http://127.0.0.1:${front.port}`);
  const counts: Counts = { moves: 0, "failed requests": 0 };
  const end = new AbortController();
  const use = async (user: number): Promise<void> => {
    const headers: Record<string, string> = { "x-user": `user-${user}` };
    let home: string | undefined;
    for (await sleep((pauseMs * user) / users); !end.signal.aborted; await sleep(pauseMs)) {
      const response = await pool.request({ method: "POST", path: "/", headers, body: "hello" });
      const server = await response.body.text();
      const cookie = response.headers["set-cookie"];
      if (cookie) headers["cookie"] = String(cookie).split(";")[0]!;
      if (response.statusCode !== 200) counts["failed requests"]++;
      else if ((home ??= server) !== server) {
        counts.moves++;
        home = server;
      }
    }
  };
  const load = Promise.all(Array.from({ length: users }, (_, user) => use(user)));
  await sleep(4 * pauseMs);
  for (const [at, server] of servers.entries()) {
    await once(server.close(), "close");
    await sleep(downMs);
    await listen(server, ports[at]);
    await sleep(upMs);
  }
  end.abort();
  await load;
  await pool.close();
  await front.stop();
  await Promise.all(
    servers.map((server) => (server.closeAllConnections(), once(server.close(), "close"))),
  );
  return counts;
}

export default defineBench(async (options) => {
  const byKey = { affinity: { header: "x-user" } };
  const fronts: [string, Front][] = [
    ["Quorate, key", quorate({ policy: "ring-hash" }, byKey)],
    ["Quorate, key and zones", quorate({ policy: "ring-hash", localZone: "near" }, byKey)],
    ["Quorate, cookie", quorate({}, { affinity: { cookie: "server" } })],
  ];
  if (hasNginx()) fronts.push(["nginx", nginx]);
  // The contenders mostly wait, so the first measurement starts all of them.
  let all: Promise<Counts[]> | undefined;
  const rows = [];
  for (const unit of ["moves", "failed requests"] as const) {
    const [ours, ...peers] = fronts.map(([name], at): [string, Run] => [
      name,
      async () => {
        all ??= Promise.all(fronts.map(([, front]) => restartAll(front, options)));
        return { value: (await all)[at]![unit] };
      },
    ]);
    const work = { case: `users during restarts, ${unit}`, unit, ours: ours![1] };
    rows.push(
      await measured({ ...options, runs: 1 }, { ...work, peers: Object.fromEntries(peers) }),
    );
  }
  return rows;
});
