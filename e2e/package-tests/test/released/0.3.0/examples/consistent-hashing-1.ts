import { createRing } from "@quorate/consistent-hashing";

const ring = createRing({ nodes: ["cache-1", "cache-2", "cache-3"] });
console.log(ring.locate("user:42")); // cache-2
console.log(ring.locateAll("user:42", 2)); // [ 'cache-2', 'cache-1' ]: the primary and a replica

const users = Array.from({ length: 10_000 }, (_, id) => `user:${id}`);
const before = users.map((user) => ring.locate(user));
ring.add("cache-4");
const moved = users.filter((user, id) => ring.locate(user) !== before[id]);
console.log(`${moved.length} of ${users.length} users moved`); // 2630 of 10000 users moved
console.log(moved.every((user) => ring.locate(user) === "cache-4")); // true
