import type { TcpAddress } from "@quorate/transport/tcp";
import { once } from "node:events";
import { createServer } from "node:http";
import type { QueueNode } from "../node/queue-node.ts";

const MAX_CONNECTIONS = 100;

/** Serves an orchestrator's probes and Prometheus metrics. Returns a function that stops it. */
export async function serveProbes(node: QueueNode, address: TcpAddress): Promise<() => void> {
  const server = createServer(({ url = "" }, response) => {
    const [status, lines] = respond(node, url.split("?")[0]);
    response.writeHead(status, { "content-type": "text/plain; charset=utf-8" });
    response.end(`${lines.join("\n")}\n`);
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(address), "listening");
  return () => server.close().closeAllConnections();
}

function respond(node: QueueNode, path: string | undefined): [status: number, lines: string[]] {
  const probe = (isPassing: boolean): [number, string[]] =>
    isPassing ? [200, ["ok"]] : [503, node.explain()];
  if (path === "/alive") return probe(node.health().isAlive);
  if (path === "/caught-up") return probe(node.health().isCaughtUp);
  if (path !== "/metrics") return [404, ["the paths are /alive, /caught-up and /metrics"]];
  const metrics = Object.entries(node.metrics());
  return [200, metrics.map(([name, value]) => `quorate{metric="${name}"} ${value}`)];
}
