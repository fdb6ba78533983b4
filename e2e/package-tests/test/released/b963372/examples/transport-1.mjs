import { createTcpTransport } from "@quorate/transport/tcp";

const clusterId = "market";
const shop = createTcpTransport({ nodeId: "shop", clusterId, listen: { port: 0 } }); // any free port
shop.onRequest("price", (from, item) => Buffer.from(`${from}, ${Buffer.from(item)} is 3.50`));
shop.onMessage("note", (from, text) => console.log(`${from} notes: ${Buffer.from(text)}`));
await shop.start();

const till = createTcpTransport({ nodeId: "till", clusterId, peers: { shop: shop.address } });
await till.start();
till.send("shop", "note", Buffer.from("two customers")); // nobody answers a message
const answer = await till.request("shop", "price", Buffer.from("tea"), { timeoutMs: 1_000 });
console.log(Buffer.from(answer).toString());
await till.request("shop", "discount", Buffer.from("tea")).catch((error) => {
  console.log(error.code); // this code says that the shop has surely not acted
});

await Promise.all([till.stop(), shop.stop()]);
