import { createRing, fromJSON, plan } from "@quorate/consistent-hashing";

const before = createRing({ nodes: ["shard-1", "shard-2", "shard-3"] });
const after = fromJSON(before.toJSON());
after.add("shard-4");

const { movedShare, moves, ranges } = plan(before, after); // looks at no key
console.log(movedShare.toFixed(3), moves);

const hash = before.hashOf("order:17") as number;
const range = ranges.find(({ start, end }) => start <= hash && hash < end);
console.log(range === undefined ? "stays" : `moves from ${range.from} to ${range.to}`);
