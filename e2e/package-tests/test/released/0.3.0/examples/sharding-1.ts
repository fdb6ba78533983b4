import { utf8 } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local"; // in production, use connectKv
import { createShardAdmin, createShardedKv } from "@quorate/sharding";

const first = await startLocalKv();
const second = await startLocalKv();
const groups = { g1: await first.client(), g2: await second.client() };

const admin = createShardAdmin({ groups });
await admin.initialize("g1"); // g1 starts with the whole key space

const db = createShardedKv({ groups });
for (let order = 100; order < 200; order++) {
  const outcome = await db.put(`order/${order}`, "soup");
  if (outcome.kind !== "committed") throw new Error(`${outcome.kind}: ${outcome.reason}`);
}

await admin.split("order/150");
console.log(await admin.move("order/150", { to: "g2" })); // { kind: 'moved', keys: 50, … }

const dish = await db.get("order/150");
console.log(dish && utf8(dish)); // soup

await first.stop();
await second.stop();
