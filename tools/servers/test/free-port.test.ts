import { expect, it } from "vitest";
import { freePort } from "../src/index.ts";

it("returns distinct ports although nothing listens on the earlier ones yet", async () => {
  const ports = new Set<number>();
  for (let count = 0; count < 500; count++) ports.add(await freePort());
  expect(ports.size).toBe(500);
});
