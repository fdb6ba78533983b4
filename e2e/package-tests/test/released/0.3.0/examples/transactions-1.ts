import { startLocalKv } from "@quorate/kv/local";
import { createTransactions, kv, kvDecisions } from "@quorate/transactions";

const stores = [await startLocalKv(), await startLocalKv()] as const;
const orders = await stores[0].client();
const stock = await stores[1].client();
await stock.put("soups", "1");

const tx = createTransactions({
  name: "shop",
  decisions: kvDecisions(orders),
  participants: { orders: kv(orders), stock: kv(stock) },
  retries: 5, // Run a transaction again if it conflicts with another.
});
await tx.start();

for (const id of ["order-1", "order-2", "order-1"]) {
  const outcome = await tx.run(
    async (t) => {
      const left = Number(await t.stock.get("soups"));
      if (left === 0) throw new Error("sold out");
      await t.stock.put("soups", String(left - 1));
      await t.orders.put(id, "soup");
    },
    { id },
  );
  console.log(id, outcome.kind, "reason" in outcome ? outcome.reason : "");
}

await tx.stop();
for (const store of stores) await store.stop();
