// Writes the directory `stored`: an archive to which a store, its restored copy and the store again
// have backed up.
import { Archive, directoryObjects } from "@quorate/kv/archive";
import { startLocalKv } from "@quorate/kv/local";

const archive = new Archive({ objects: directoryObjects("stored") });
await using originalStore = await startLocalKv();
await using copyStore = await startLocalKv();
const original = await originalStore.client();
const copy = await copyStore.client();
await original.put("order", "soup");
await archive.create(original);
await archive.restore(copy, {});
await copy.put("order", "test");
await archive.create(copy);
await original.put("order", "rice");
await archive.create(original);
