import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startCluster } from "@quorate/reference-cluster";

const dataDirectory = await mkdtemp(join(tmpdir(), "orders-"));
const cluster = await startCluster({ dataDirectory, port: 0 });

const answer = await fetch(`${cluster.url}/orders`, {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify({
    merchantId: "ramen-ya",
    customerId: "you",
    district: "Altona",
    items: [{ dish: "Ramen", quantity: 1, priceCents: 1_320 }],
  }),
});
console.log(answer.status, await answer.json()); // 201 and the order, on a majority of three disks

await cluster.stop();
await rm(dataDirectory, { recursive: true });
