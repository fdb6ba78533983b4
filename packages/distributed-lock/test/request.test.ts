import { getMaxListeners } from "node:events";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { request } from "../src/request.ts";

it("a store can add any number of listeners to a request's signal without a warning", async () => {
  const limit = request(new VirtualClock(), 1_000, undefined, async ({ signal }) =>
    getMaxListeners(signal),
  );
  expect(await limit).toBe(Infinity);
});
