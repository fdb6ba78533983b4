import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createKvClient, KvStateMachine, put, serveKv, utf8, withPrefix } from "@quorate/kv";
import { createRaftNode } from "@quorate/raft";
import { createMemoryNetwork } from "@quorate/transport";

const directory = mkdtempSync(join(tmpdir(), "kv-leases-"));
const transport = createMemoryNetwork().transport("ada");
await transport.start();
const machine = new KvStateMachine();
const node = createRaftNode({ voters: ["ada"], directory }, { transport, machine });
const unserve = serveKv(node, transport); // counts leases and tells watches, too
await node.start();
const kv = createKvClient({ nodes: ["ada"] }, { transport });

const watch = kv.watch(withPrefix("courier/"));
console.log(`tells what happens from revision ${await watch.started} on`);

{
  await using lease = await kv.grantLease({ ttlSeconds: 10 }); // renewed until it is revoked or lost
  lease.lost.addEventListener("abort", () => console.log(`over: ${lease.lost.reason.code}`));
  await kv.transaction({
    compares: [],
    success: [put("courier/7", "here", { lease: lease.id })],
    failure: [],
  });
  const standing = await kv.timeToLive(lease.id);
  console.log(`${standing!.keys.map(utf8)} goes in ${standing!.remainingMs} ms, unless renewed`);
} // revoked here, and the key with it

for await (const { events } of watch) {
  for (const {
    kind,
    kv: { key, modRevision },
  } of events) {
    console.log(`${kind} of ${utf8(key)} at ${modRevision}`);
  }
  if (events.some(({ kind }) => kind === "delete")) break; // ends the watch
}

await kv.compact(3); // what was before it cannot be read or watched any more
await kv.stop();
unserve();
await node.stop();
await transport.stop();
rmSync(directory, { recursive: true });
