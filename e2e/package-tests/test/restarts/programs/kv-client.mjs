import assert from "node:assert/strict";
import { connectKv, put, version } from "@quorate/kv";
import { addresses, committed, load, ready } from "./drill.mjs";

const kv = await connectKv({ nodes: addresses[0] });
const pending = load([
  async ({ lane, count }) => {
    const compares = [version(lane, "=", count - 1)];
    const outcome = await kv.transaction({ compares, success: [put(lane, "soup")], failure: [] });
    assert.ok(committed(outcome).succeeded);
  },
  ({ lane }) => kv.getString(lane),
]);
ready();

process.once("SIGTERM", async () => {
  await Promise.allSettled(pending);
  await kv.stop();
});
