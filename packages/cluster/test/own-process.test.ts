import { expect, it } from "vitest";
import { findOwn } from "../src/nodes/machines/own-process.ts";

const at = (host: string) => ({ host, port: 7_000 });

it("a process is found in the file by this machine's addresses, or by its given name", async () => {
  const places = { n1: at("192.0.2.1"), n2: at("127.0.0.1"), n3: at("nobody.invalid") };
  expect(await findOwn("nodes", places)).toBe("n2");
  expect(await findOwn("nodes", places, "n3")).toBe("n3");
  await expect(findOwn("nodes", places, "n4")).rejects.toThrow(
    "[nodes] of the file has no n4; it has n1, n2, n3",
  );
  await expect(findOwn("nodes", { ...places, n4: at("localhost") })).rejects.toThrow(
    "n2 and n4 are on this machine: choose one with --id",
  );
  await expect(findOwn("nodes", { n1: places.n1 })).rejects.toThrow("none of [nodes]");
});
