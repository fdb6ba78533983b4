import { put } from "@quorate/kv";
import { stripVTControlCharacters } from "node:util";
import { describe, expect, it } from "vitest";
import { counterTable } from "@quorate/food-ordering/commands/internal";
import { MemoryKv } from "./memory-kv.ts";
import { memoryNodes } from "./memory-nodes.ts";
import { memoryGateway } from "./memory-gateway.ts";
import type { StreamerStatus } from "@quorate/food-ordering/live/internal";

describe("the streamer's status", () => {
  it("reports the stored orders that are not counted yet, and omits the number if it is unknown", async () => {
    const nodes = memoryNodes(new Map([["shard-1", new MemoryKv()]])); // They report 2 orders.
    const kv = nodes.coordination as unknown as MemoryKv;
    const streamer = {
      isUp: true,
      pid: 9,
      restarts: 0,
      downReason: undefined,
      lastReport: undefined,
    };
    const gateway = await memoryGateway({ nodes, streamer });
    const process = { state: "up", pid: 9, restarts: 0 };
    const count = async (orders: number) => {
      const row = put("live/totals/Altona", JSON.stringify({ orders, revenueCents: 1 }));
      await kv.transaction({ compares: [], success: [row], failure: [] });
      return (await gateway.status()).live;
    };
    expect(await count(1)).toEqual({ ...process, ordersBehind: 1 });
    expect(await count(3)).toEqual({ ...process, ordersBehind: 0 });
    kv.trouble = "no-leader";
    expect((await gateway.status()).live).toEqual(process);
  });

  it("appears in a table of `quorate status`, with the reason for a fault", () => {
    const live: StreamerStatus = {
      state: "silent" as const,
      reason: "it has said nothing for 7 s",
      pid: 9,
      restarts: 2,
      ordersBehind: 1_234,
      checkpoint: { id: 56, at: "2026-11-22T10:00:01.500Z" },
      watermark: "2026-11-22T09:59:50.000Z",
    };
    expect(stripVTControlCharacters(counterTable(live))).toMatch(
      /live +│ silent +│ 1,234 +│ 56 at 10:00:01 +│ 09:59:50 +│ 2 +│ 9 .*\n.*\nit has said nothing for 7 s/,
    );
  });
});
