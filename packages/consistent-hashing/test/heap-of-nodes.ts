// Prints the heap that a locator retains per node, in bytes, without the names. Needs --expose-gc.
import { createJump, fromJSON, type Locator } from "../src/index.ts";

const nodes = Array.from({ length: 2 ** 20 }, (_, index) => `n${index}`);
const locators: Locator[] = [];

function heapBytes(): number {
  globalThis.gc!();
  return process.memoryUsage().heapUsed;
}

const bytes = [() => createJump({ nodes }), () => fromJSON(locators[0]!.toJSON())].map((create) => {
  const before = heapBytes();
  locators.push(create());
  return (heapBytes() - before) / nodes.length;
});
console.log(JSON.stringify(bytes));
