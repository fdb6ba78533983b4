import { createEnvoyMaglev, createKetama, jumpHash } from "@quorate/consistent-hashing";

const memcached = createKetama({
  nodes: [
    { name: "10.0.1.1:11211", weight: 600 },
    { name: "10.0.1.2:11211", weight: 300 },
  ],
});
const envoy = createEnvoyMaglev({ nodes: ["10.0.0.1:80", "10.0.0.2:80"] });
console.log(memcached.locate("user:1"), envoy.locate("user:1"), jumpHash(42n, 1_000));
