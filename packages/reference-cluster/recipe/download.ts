// Transport: the report is a file on the machine of the analytics process. A service streams it
// from there, at the pace of its client. No application code runs in the nodes.
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { committed, type ProcessContext } from "quorate/cluster/app";
import { utf8 } from "quorate/kv";
import { TransportError } from "quorate/transport";
import type { Store } from "./stores.ts";

const PROTOCOL = "hotels/report";
const ADDRESS_KEY = "hotels/report-address";

/** In the analytics process: serves the report, and publishes the address. */
export async function serveReport(context: ProcessContext<Store>) {
  const { id, host, nodes, coordination, directory, signal } = context;
  const stopServing = nodes.transport.onStream(PROTOCOL, async (_from, stream) => {
    const file = createReadStream(join(directory, "report", "part-00000"));
    for await (const chunk of file) await stream.write(chunk);
    await stream.end();
  });
  signal.addEventListener("abort", stopServing);
  const { port } = nodes.transport.address;
  committed(await coordination.put(ADDRESS_KEY, JSON.stringify({ id, host, port })));
}

/** In a service: resolves with undefined if that process is down, or has no report yet. */
export async function downloadReport(context: ProcessContext<Store>, signal: AbortSignal) {
  const { nodes, coordination } = context;
  const published = await coordination.get(ADDRESS_KEY);
  if (!published) return undefined;
  const { id, ...address } = JSON.parse(utf8(published.value));
  nodes.transport.addPeer(id, address);
  try {
    const report = Readable.from(await nodes.transport.openStream(id, PROTOCOL, { signal }));
    await once(report, "readable"); // Until the first bytes, a failure can still become a status.
    return Readable.toWeb(report) as ReadableStream;
  } catch (error) {
    if (!(error instanceof TransportError)) throw error;
    console.error(`${id} did not send the report: ${error.message}`);
    return undefined;
  }
}
