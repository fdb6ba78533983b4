import { defineCluster } from "@quorate/cluster/app";

const stores = () => ({ shards: ["stock"] });
await (await defineCluster({ name: "shop", program: import.meta.url, stores, queue: true })).run();
