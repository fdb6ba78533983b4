import { expect, it, vi } from "vitest";

it("callers that share no memory get distinct ports, although nothing listens on them", async () => {
  const ports = new Set<number>();
  for (let caller = 0; caller < 10; caller++) {
    vi.resetModules();
    const { freePort } = await import("../src/free-port.ts");
    for (let call = 0; call < 25; call++) {
      const first = await freePort(2);
      ports.add(first).add(first + 1);
    }
  }
  expect(ports.size).toBe(500);
});
