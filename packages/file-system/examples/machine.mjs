// One machine of a file system: a node, a WebHDFS server, and optionally probes and metrics.
//   node machine.mjs NAME MACHINES WEBHDFS_PORT [DEAD_AFTER_MS] [PROBES_PORT]
//   node machine.mjs n1 n1=127.0.0.1:7001,n2=127.0.0.1:7002,n3=127.0.0.1:7003 9870
// The data is in the directory NAME. Across real machines, set the node's `tls` option.
import { createServer } from "node:http";
import { startFileSystemNode } from "quorate/file-system";
import { serveWebHdfs } from "quorate/file-system/webhdfs";
import { leaveRoomForBuffers } from "quorate/runtime/heap";
import { renderMetrics } from "quorate/runtime/metrics";

leaveRoomForBuffers();

const [name, list, port, deadAfterMs = 60_000, probesPort] = process.argv.slice(2);
const addresses = Object.fromEntries(list.split(",").map((each) => each.split("=")));
const node = await startFileSystemNode({
  directory: name,
  listen: addresses[name],
  peers: Object.values(addresses),
  host: name,
  deadAfterMs: Number(deadAfterMs),
});

const probe = (isPassing) => (isPassing ? [200, ["ok"]] : [503, node.explain()]);
// For dashboards that query the fields of metrics() by name.
const line = ([metric, value]) => `quorate{metric="${metric}"} ${value}`;
const routes = {
  "/alive": () => probe(node.health().isAlive),
  "/caught-up": () => probe(node.health().isCaughtUp),
  "/metrics": async () => [
    200,
    [await renderMetrics({ node }), ...Object.entries(node.metrics()).map(line)],
  ],
};
async function respond(request, response) {
  const [status, lines] = (await routes[request.url]?.()) ?? [404, Object.keys(routes)];
  response.writeHead(status, { "content-type": "text/plain" }).end(`${lines.join("\n")}\n`);
}
if (probesPort) {
  const server = createServer((request, response) => void respond(request, response));
  server.listen(Number(probesPort), "127.0.0.1");
}

await node.ready();
const { url } = await serveWebHdfs(node.files, { port: Number(port) });
console.log(`files are at ${url}`);
