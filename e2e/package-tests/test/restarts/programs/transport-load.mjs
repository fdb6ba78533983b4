import { createTcpTransport } from "@quorate/transport/tcp";
import { addresses, failOver, load, ready, until } from "./drill.mjs";

const peers = { "shop-0": addresses[0], "shop-1": addresses[1] };
const till = createTcpTransport({ nodeId: "till", clusterId: "market", peers });
const up = new Set();
till.onPeer(({ peer, state }) => (state === "up" ? up.add(peer) : up.delete(peer)));
await till.start();

load([
  ({ id }) =>
    failOver(["overloaded", "unreachable"], async (attempt) => {
      await until(() => up.size > 0);
      await till.request([...up][attempt % up.size], "charge", Buffer.from(id));
    }),
]);
ready();
