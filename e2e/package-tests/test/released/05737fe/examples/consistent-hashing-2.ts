import { compare } from "@quorate/consistent-hashing";

const nodes = ["a", "b", "c", "d", "e"].map((name) => ({ name: `cache-${name}`, weight: 2 }));
const keys = Array.from({ length: 20_000 }, (_, index) => `session:${index}`);
console.log(String(compare({ nodes, keys }))); // measures them all on your nodes and keys
