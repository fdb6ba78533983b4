import { createRing } from "@quorate/consistent-hashing";
import xxhash from "xxhash-wasm";

const { h32 } = await xxhash();
const ring = createRing({ nodes: ["a", "b", "c"], hash: "xxh32" });
const url = `/a/long/path/${"x".repeat(100)}`;
console.log(ring.locateHash(h32(url)) === ring.locate(url)); // true
