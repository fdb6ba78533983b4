import { createTcpTransport } from "@quorate/transport/tcp";

const clusterId = "market";
const shop = createTcpTransport({ nodeId: "shop", clusterId, listen: { port: 0 } }); // a free port
shop.onRequest("price", (from, item) => Buffer.from(`${from}, ${Buffer.from(item)} is 3.50`));
shop.onMessage("note", (from, text) => console.log(`${from} notes: ${Buffer.from(text)}`));
await shop.start();

const till = createTcpTransport({ nodeId: "till", clusterId, peers: { shop: shop.address } });
await till.start();
const price = await till.request("shop", "price", Buffer.from("tea"), { timeoutMs: 1_000 });
console.log(Buffer.from(price).toString()); // till, tea is 3.50

till.send("shop", "note", Buffer.from("closing time")); // one-way, without a response
await till.stop(); // delivers queued messages first
await shop.stop();
