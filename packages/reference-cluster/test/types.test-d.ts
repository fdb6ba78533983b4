import { startCluster } from "../src/index.ts";

await startCluster({ directory: "data" });
// @ts-expect-error: a cluster needs a directory.
await startCluster({ port: 0 });
