// Writes the checkpoints of two runs over the same events. One was stopped, and one finished.
import { deepEqual } from "node:assert/strict";
import { joinEvents } from "./program.mjs";

const events = [
  { currency: "USD", rate: 91, atMs: 1_000 },
  { currency: "USD", rate: 92, atMs: 2_000 },
  { currency: "GBP", rate: 120, atMs: 2_000 },
  { currency: "USD", order: "a", atMs: 1_500 },
  { watermarkMs: 3_000 },
  // This version prunes the rate 91.
  { currency: "USD", rate: 95, atMs: 5_000 },
  // These orders wait for the watermark.
  { currency: "USD", order: "b", atMs: 4_000 },
  { currency: "USD", order: "c", atMs: 5_000 },
  { currency: "USD", order: "d", atMs: 7_000 },
  { currency: "GBP", order: "e", atMs: 4_000 },
  { currency: "CHF", order: "f", atMs: 4_000 },
];
deepEqual(await joinEvents("stored/stopped", events, "stop"), { joined: ["a: 91"], late: 0 });
deepEqual(await joinEvents("stored/finished", events, "finish"), {
  joined: ["a: 91", "b: 92", "c: 95", "d: 95", "e: 120", "f: none"],
  late: 0,
});
