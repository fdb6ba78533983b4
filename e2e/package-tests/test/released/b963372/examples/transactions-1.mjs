import { startLocalKv } from "@quorate/kv/local"; // two stores in this process, for tests and trials
import { createTransactions, kv, kvDecisions } from "@quorate/transactions";

const stores = [await startLocalKv(), await startLocalKv()];
const [orders, stock] = await Promise.all(stores.map((store) => store.client()));
await stock.put("soups", "1");

const tx = createTransactions({
  name: "shop",
  decisions: kvDecisions(orders),
  participants: { orders: kv(orders), stock: kv(stock) },
});
await tx.start();

const buy = (id) =>
  tx.run(async (t) => {
    const left = Number(await t.stock.get("soups"));
    if (left === 0) throw new Error("sold out");
    await t.stock.put("soups", String(left - 1));
    await t.orders.put(`orders/${id}`, "soup");
  });

console.log((await buy(1)).kind); // committed
console.log(await buy(2)); // { kind: 'rejected', reason: 'rolled back: sold out', … }

await tx.stop();
for (const store of stores) await store[Symbol.asyncDispose]();
