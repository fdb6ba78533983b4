import { createTcpTransport } from "@quorate/transport/tcp";
import { addresses, index } from "./drill.mjs";

export const names = ["ada", "bob", "cyd"];
export const transport = createTcpTransport({
  nodeId: names[index],
  clusterId: "counts",
  listen: addresses[index],
  peers: Object.fromEntries(names.map((name, at) => [name, addresses[at]])),
});
