// Writes the directory `stored`: an archive and a backup file with a store ID, and three single
// nodes that were restored from them and have that ID in the log, in a snapshot and on LMDB.
import { connectKv, startKvNode } from "@quorate/kv";
import { Archive, directoryObjects } from "@quorate/kv/archive";
import { LmdbEngine } from "@quorate/kv/lmdb";
import { createMemoryNetwork } from "@quorate/transport";

const archive = new Archive({ objects: directoryObjects("stored/archive") });
for (const name of ["original", "log", "snapshot", "lmdb"]) {
  const network = createMemoryNetwork();
  const createTransport = (address = "client") => network.transport(address);
  const engine = name === "lmdb" ? LmdbEngine.open("stored/state") : undefined;
  const options = { directory: `stored/${name}`, listen: "a:1" };
  const node = await startKvNode(options, { engine, createTransport });
  const kv = await connectKv({ nodes: ["a:1"], timeoutMs: 60_000 }, { createTransport });
  if (name === "original") {
    for (const dish of ["soup", "rice"]) {
      await kv.put(`order/${dish}`, dish);
      await archive.create(kv);
    }
    await node.backup("stored/file.backup");
  } else await archive.restore(kv, {});
  if (name === "snapshot") await node.log.takeSnapshot();
  await kv.stop();
  await node.stop();
  await engine?.close();
}
