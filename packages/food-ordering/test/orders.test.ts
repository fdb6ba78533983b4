import * as fc from "fast-check";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { firstOrders, validateOrder, readOrderFile } from "../src/load/order-generator.ts";
import { tmpdir } from "node:os";

describe("generated orders", () => {
  it("are deterministic per seed, and match the gateway's schema", async () => {
    await fc.assert(
      fc.property(fc.string(), fc.nat(40), fc.nat(40), (seed, some, more) => {
        const orders = firstOrders(seed, some + more);
        expect(firstOrders(seed, some)).toEqual(orders.slice(0, some));
        for (const order of orders) expect(validateOrder(order)).toBeUndefined();
      }),
      { numRuns: 50 },
    );
  });

  it("differ with the seed", () => {
    expect(firstOrders("a", 20)).not.toEqual(firstOrders("b", 20));
  });
});

describe("a file of orders", () => {
  async function read(text: string): Promise<unknown> {
    const directory = await mkdtemp(join(tmpdir(), "quorate-test-"));
    try {
      const file = join(directory, "orders.jsonl");
      await writeFile(file, text);
      return await readOrderFile(file);
    } finally {
      await rm(directory, { recursive: true });
    }
  }
  const [good] = firstOrders("a", 1);
  const line = JSON.stringify(good);

  it("has one order per line, and may have empty lines", async () => {
    expect(await read(`${line}\n\n${line}\n`)).toEqual([good, good]);
  });

  it.each([
    ["text that is not JSON", "{", /orders\.jsonl:3: not JSON/],
    ["a missing field", '{"merchantId":"m1"}', /:3: the order must have required property/],
    ["an unknown field", JSON.stringify({ ...good, tip: 1 }), /:3: .*tip/],
    ["a wrong type", JSON.stringify({ ...good, items: "soup" }), /:3: the order\.items must be/],
    ["an ID with a slash", JSON.stringify({ ...good, merchantId: "a/b" }), /merchantId/],
  ])("is rejected with the line number for %s", async (_, bad, message) => {
    await expect(read(`${line}\n\n${bad}\n${line}\n`)).rejects.toMatchObject({
      code: "bad-input",
      message: expect.stringMatching(message),
    });
  });

  it("is rejected if it has no orders", async () => {
    await expect(read("\n")).rejects.toMatchObject({ code: "bad-input" });
  });
});
