import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, test } from "vitest";
import { replicate } from "../src/index.ts";

test("a node sends the fields of its profile that 0.2.0 needs to keep serving and scheduling", async () => {
  const network = createMemoryNetwork();
  const createTransport = (address: string) => network.transport(address);
  await using node = await replicate(
    {
      state: {},
      actions: { touch() {} },
      version: 3,
      directory: "/data",
      listen: "127.0.0.1:7001",
    },
    { fileSystem: new MemoryFileSystem(), createTransport },
  );
  await using peer = createTransport("127.0.0.1:7002");
  await peer.start();
  const own = Buffer.from(JSON.stringify({ version: 3, actions: ["touch"], timeMs: 0 }));
  const response = await peer.request(node.address, "quorate.replicate/version", own);
  expect(JSON.parse(Buffer.from(response).toString())).toMatchObject({
    version: 3,
    actions: expect.arrayContaining(["touch"]),
    timeMs: expect.any(Number),
    hasTimers: true,
    migrationMs: 0,
  });
});
