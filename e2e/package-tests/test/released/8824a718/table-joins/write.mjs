// Writes the checkpoint of three table joins. Customer 2 has a long list of orders without a city.
import { joinEvents } from "./program.mjs";

const note = "x".repeat(200);
await joinEvents("stored", [
  { customer: 1, city: "Oslo", atMs: 1_000 },
  { customer: 1, city: "Rome", atMs: 2_000 },
  { customer: 1, order: "a", atMs: 1_000 },
  { customer: 1, order: "b", atMs: 3_000 },
  ...Array.from({ length: 3_000 }, (_, order) => ({ customer: 2, order, note, atMs: 3_000 })),
  { watermarkMs: 500 },
]);
