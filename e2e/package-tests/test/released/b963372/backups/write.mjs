// One store and three archives of it: plain, encrypted with a key directory, and followed.
// The keys protect nothing but this fixture.
import { createKey, encryptedObjects, KeyFolder } from "@quorate/encryption";
import { Archive, folderObjects } from "@quorate/kv/archive";
import { clock, FIFTY_YEARS_MS, openKv } from "../writing.mjs";

const { kv, stop } = await openKv("stored/store");
let minutes = 0;
const dependencies = { clock: { ...clock, wallTime: () => clock.wallTime() + minutes * 60_000 } };
await createKey("stored/keys");
const keys = await KeyFolder.open("stored/keys");
const plain = new Archive({ objects: folderObjects("stored/plain"), store: "orders" }, dependencies);
const encrypted = new Archive({ objects: encryptedObjects(folderObjects("stored/encrypted"), { keys }) }, dependencies);
const followed = new Archive({ objects: folderObjects("stored/followed") }, dependencies);

/** Backs up to each archive, one minute after the previous backup. */
async function backUp(kind) {
  await plain.create(kv, { kind });
  await encrypted.create(kv, { kind });
  const controller = new AbortController();
  await followed.follow(kv, { signal: controller.signal, onPart: () => controller.abort() });
  minutes++;
}

const lease = await kv.grantLease({ ttlSeconds: FIFTY_YEARS_MS / 1_000, keepAlive: false });
await kv.put("order/1", "soup"); // revision 2
await kv.put("order/2", "Käsespätzle");
await kv.put("courier", "here", { lease: lease.id });
await backUp("full");
await kv.put("order/1", "noodles"); // revision 5
await kv.delete("order/2");
await backUp("incremental");
await followed.consolidate();
// The remaining encrypted parts use a second key.
await createKey("stored/keys");
await keys.reload();
await kv.put("order/3", ""); // revision 7
await backUp("differential");
await kv.put("order/1", "rice"); // revision 8
await backUp("incremental");
await stop();
process.exit();
