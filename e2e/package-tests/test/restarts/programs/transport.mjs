import { createTcpTransport } from "@quorate/transport/tcp";
import { addresses, index, ready, work } from "./drill.mjs";

const shop = createTcpTransport({
  nodeId: `shop-${index}`,
  clusterId: "market",
  listen: addresses[index],
});
shop.onRequest("charge", async (_, id) => {
  await work(Buffer.from(id).toString());
  return Buffer.from("charged");
});
await shop.start();
ready();

process.once("SIGTERM", () => void shop.stop());
