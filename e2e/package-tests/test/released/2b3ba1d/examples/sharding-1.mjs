import { utf8, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local"; // two stores in this process, for tests and experiments
import { createShardAdmin, createShardedKv } from "@quorate/sharding";

const stores = [await startLocalKv(), await startLocalKv()];
const [g1, g2] = await Promise.all(stores.map((store) => store.client()));
const groups = { g1, g2 };

const admin = createShardAdmin({ groups });
await admin.initialize("g1"); // g1 starts with the whole key space

const db = createShardedKv({ groups });
for (let order = 100; order < 200; order++) {
  const outcome = await db.put(`order/${order}`, "soup");
  if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.reason}`);
}

await admin.split("order/150");
console.log(await admin.move("order/150", { to: "g2" })); // { kind: 'moved', keys: 50, frozenMs: … }

for await (const { key } of db.scan(withPrefix("order/14"))) console.log(utf8(key)); // order/140 to order/149
const dish = await db.get("order/150");
console.log(dish && utf8(dish)); // soup

for (const store of stores) await store[Symbol.asyncDispose]();
