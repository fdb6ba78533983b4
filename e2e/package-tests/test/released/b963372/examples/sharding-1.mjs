import { utf8, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local"; // two stores in this process, for tests and trials
import { createShardAdmin, createShardedKv } from "@quorate/sharding";

const stores = [await startLocalKv(), await startLocalKv()];
const [g1, g2] = await Promise.all(stores.map((store) => store.client()));
const groups = { g1, g2 };

const admin = createShardAdmin({ groups });
await admin.found("g1"); // once: all keys are g1's, with those that it has already

const db = createShardedKv({ groups });
for (let order = 100; order < 200; order++) await db.put(`order/${order}`, "soup");

await admin.split("order/150");
console.log(await admin.move("order/150", { to: "g2" })); // { kind: 'moved', keys: 50, frozenMs: … }

for await (const { key } of db.scan(withPrefix("order/14"))) console.log(utf8(key)); // order/140 to order/149
const found = await db.get("order/150");
console.log(found && utf8(found)); // soup

for (const store of stores) await store[Symbol.asyncDispose]();
