import { describe, expect, it, vi } from "vitest";
import { insertDecision } from "../src/sql/insert-decision.ts";

describe("inserting a decision", () => {
  const duplicate = new Error("duplicate key");
  const findEarlier = async () => undefined;

  it("is repeated if the earlier decision is removed before it is read", async () => {
    const insert = vi.fn<() => Promise<void>>().mockRejectedValueOnce(duplicate);
    expect(await insertDecision("mine", { insert, findEarlier })).toBe("mine");
    expect(insert).toHaveBeenCalledTimes(2);
  });

  it("fails after ten such inserts", async () => {
    const insert = vi.fn<() => Promise<void>>().mockRejectedValue(duplicate);
    await expect(insertDecision("mine", { insert, findEarlier })).rejects.toBe(duplicate);
    expect(insert).toHaveBeenCalledTimes(10);
  });
});
