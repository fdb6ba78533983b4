import { boundLoads, createMaglev } from "@quorate/consistent-hashing";

const servers = createMaglev({ nodes: ["s1", "s2", "s3"] });
const loads = boundLoads(servers, { epsilon: 0.25 });

const server = loads.acquire("tenant:7"); // its own server, or the next one that has room
console.log(server, loads.load(server), loads.capacity(server));
loads.release(server);
