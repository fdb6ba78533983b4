import { defineCluster } from "@quorate/cluster/app";

const stores = () => ({ shards: ["rooms"] });
await defineCluster({ name: "hotel", program: import.meta.url, stores, queue: true });
