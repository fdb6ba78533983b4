import { createRangeMap } from "@quorate/consistent-hashing/ranges";

const map = createRangeMap("node-1");
const [, right] = map.split("merchant:m");
map.move("merchant:m", "node-2", { epoch: right.epoch }); // unless somebody changed it meanwhile
console.log(map.locate("merchant:nonna"), map.locate("merchant:anna")); // node-2 node-1
for (const { node, epoch } of map.scan("merchant:", "merchant;")) console.log(node, epoch);
