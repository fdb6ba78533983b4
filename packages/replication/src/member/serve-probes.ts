import type { TcpAddress } from "@quorate/transport/tcp";
import { once } from "node:events";
import type { Member } from "./member.ts";

type Probed = Pick<Member, "health" | "explain" | "metrics">;

const MAX_CONNECTIONS = 100;

/**
 * Serves an orchestrator's probes and Prometheus metrics. Returns a function that stops it.
 *
 * @internal
 */
export async function serveProbes(node: Probed, address: TcpAddress): Promise<() => void> {
  // Few programs use this, and the module is slow to load.
  const { createServer } = await import("node:http");
  const server = createServer(({ url = "" }, response) => {
    const [status, lines] = respond(node, url.split("?")[0]);
    response.writeHead(status, { "content-type": "text/plain; charset=utf-8" });
    response.end(`${lines.join("\n")}\n`);
  });
  server.maxConnections = MAX_CONNECTIONS;
  await once(server.listen(address), "listening");
  return () => server.close().closeAllConnections();
}

function respond(node: Probed, path: string | undefined): [status: number, lines: string[]] {
  const probe = (isPassing: boolean): [number, string[]] =>
    isPassing ? [200, ["ok"]] : [503, node.explain()];
  if (path === "/alive") return probe(node.health().isAlive);
  if (path === "/caught-up") return probe(node.health().isCaughtUp);
  if (path !== "/metrics") return [404, ["the paths are /alive, /caught-up and /metrics"]];
  const metrics = Object.entries(node.metrics());
  return [200, metrics.map(([name, value]) => `quorate{metric="${name}"} ${value}`)];
}
