import { utf8 } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { kvSink } from "@quorate/kv/stream";
import { expect, it } from "vitest";
import { createShardAdmin, createShardedKv } from "../src/index.ts";

it("a sink writes to a prefix in any group, and rejects one within its own", async () => {
  await using first = await startLocalKv();
  await using second = await startLocalKv();
  const groups = { g1: await first.client(), g2: await second.client() };
  const admin = createShardAdmin({ groups });
  await admin.initialize("g1");
  await admin.split("m");
  await admin.move("m", { to: "g2" });
  const store = createShardedKv({ groups });
  const checkpoints = { latest: async () => undefined };
  const sinkAt = (prefix) => kvSink({ store, prefix, keyOf: () => "all", checkpoints });

  await sinkAt("totals/").recover({}, []);
  const writer = await sinkAt("totals/").open({ subtask: 0 });
  await writer.write([7]);
  await writer.commit(writer.prepare(1));
  expect(utf8(await store.get("totals/all"))).toBe("7");
  await expect(sinkAt("totals/daily/").recover({}, [])).rejects.toThrow('is within "totals/"');
});
