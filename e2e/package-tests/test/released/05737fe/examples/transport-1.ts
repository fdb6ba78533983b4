import { createTcpTransport } from "@quorate/transport/tcp";

const [bytes, text] = [new TextEncoder(), new TextDecoder()];
const shop = createTcpTransport({ nodeId: "shop", clusterId: "demo", listen: { port: 0 } });
shop.onRequest("price", (from, item) => bytes.encode(`${text.decode(item)} for ${from}: 3.50`));
await shop.start();

const till = createTcpTransport({
  nodeId: "till",
  clusterId: "demo",
  peers: { shop: shop.address },
});
await till.start();
const answer = await till.request("shop", "price", bytes.encode("tea"), { timeoutMs: 1_000 });
console.log(text.decode(answer)); // tea for till: 3.50
await Promise.all([till.stop(), shop.stop()]);
