import { openClusterFolder } from "@quorate/cluster/nodes";

await openClusterFolder("stored", {
  nodes: 3,
  application: "hotel",
  settings: { application: "a setting" },
});
