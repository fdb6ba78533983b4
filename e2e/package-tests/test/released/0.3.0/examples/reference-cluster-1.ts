import { mkdtempSync, rmSync } from "node:fs";
import { startCluster } from "@quorate/reference-cluster";

const directory = mkdtempSync("orders-");
const cluster = await startCluster({
  directory,
  port: 0,
  services: 1,
  dispatchers: 0,
  live: false,
});

const response = await fetch(`${cluster.url}/orders`, {
  method: "POST",
  headers: { "content-type": "application/json" },
  body: JSON.stringify({
    merchantId: "ramen-ya",
    customerId: "you",
    district: "Altona",
    items: [{ dish: "Ramen", quantity: 2, priceCents: 1_320 }],
  }),
});
console.log(response.status, await response.json());
// 201 { id: '01a2901b-…', totalCents: 2640, … }: the order is on the disks of a majority

await cluster.stop();
rmSync(directory, { recursive: true });
