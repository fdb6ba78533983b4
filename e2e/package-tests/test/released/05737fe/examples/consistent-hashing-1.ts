import { createRing } from "@quorate/consistent-hashing";

const ring = createRing({
  nodes: [
    { name: "cache-1", zone: "a" },
    { name: "cache-2", zone: "b" },
    { name: "cache-3", zone: "b", weight: 2 },
  ],
});
console.log(ring.locate("session:42"));
console.log(ring.locateAll("session:42", 2, { distinctBy: (node) => node.zone }));

const down = new Set(["cache-3"]);
console.log(ring.locateWhere("session:42", (name) => !down.has(name)));

ring.remove("cache-2"); // its keys move, no others
console.log(ring.nodes(), JSON.stringify(ring).length);
