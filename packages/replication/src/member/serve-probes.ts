import type { TcpAddress } from "@quorate/transport/tcp";
import { once } from "node:events";
import { renderMetrics } from "@quorate/runtime/metrics";
import { messageOf } from "@quorate/runtime/options/internal";
import type { Member } from "./member.ts";

type Probed = Pick<Member, "health" | "explain" | "metrics">;

type Response = [status: number, lines: string[]];

const MAX_CONNECTIONS = 100;

/** Serves an orchestrator's probes and Prometheus metrics. Returns a function that stops it. */
export async function serveProbes(node: Probed, address: TcpAddress): Promise<() => void> {
  // Few programs use this, and the module is slow to load.
  const { createServer } = await import("node:http");
  const server = createServer(({ url = "" }, response) => {
    const send = ([status, lines]: Response): void => {
      response.writeHead(status, { "content-type": "text/plain; charset=utf-8" });
      response.end(`${lines.join("\n")}\n`);
    };
    respond(node, url.split("?")[0]).then(send, (error: unknown) =>
      send([500, [messageOf(error)]]),
    );
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(address), "listening");
  return () => server.close().closeAllConnections();
}

async function respond(node: Probed, path: string | undefined): Promise<Response> {
  const probe = (isPassing: boolean): Response =>
    isPassing ? [200, ["ok"]] : [503, node.explain()];
  if (path === "/alive") return probe(node.health().isAlive);
  if (path === "/caught-up") return probe(node.health().isCaughtUp);
  if (path !== "/metrics") return [404, ["the paths are /alive, /caught-up and /metrics"]];
  const metrics = node.metrics();
  // Dashboards may use these untyped series.
  const flat = Object.entries(metrics).map(([name, value]) => `quorate{metric="${name}"} ${value}`);
  const typed = await renderMetrics({ node: { metrics: () => metrics } });
  return [200, [...flat, typed.trimEnd()]];
}
