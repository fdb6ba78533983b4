import { runInNewContext } from "node:vm";
import { VirtualClock } from "@quorate/runtime/testing";
import { describe, expect, it } from "vitest";
import { boundedCall } from "../src/store/bounded-call.ts";

function failWith(error: unknown): Promise<never> {
  const clock = new VirtualClock();
  return boundedCall({ clock, timeoutMs: 1_000, signal: undefined, isRefusal: () => false }, () => {
    throw error;
  });
}

describe("an error from a store's client", () => {
  it.each([
    new TypeError("client.evalSha is not a function"),
    new ReferenceError("evalSha is not defined"),
    runInNewContext('new TypeError("evalSha failed in another realm")') as Error,
  ])("is final and names its cause if it is a programming error: %s", async (cause) => {
    await expect(failWith(cause)).rejects.toMatchObject({
      code: "unsupported",
      message: expect.stringContaining(`${cause.name}: ${cause.message}`) as string,
      cause,
    });
  });

  it.each([
    ["a broken connection", new Error("read ECONNRESET")],
    ["a failed fetch", new TypeError("fetch failed", { cause: new Error("ECONNREFUSED") })],
    ["an unserved slot", new TypeError("Cannot read properties of undefined (reading 'master')")],
    ["a string", "down"],
    ["undefined", undefined],
    ["an object without a prototype", Object.create(null) as unknown],
  ])("may be retried if it is %s", async (_, cause) => {
    await expect(failWith(cause)).rejects.toMatchObject({ code: "unreachable" });
  });
});
