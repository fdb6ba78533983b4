import { MemoryFileSystem } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { expect, test } from "vitest";
import { replicate } from "../src/index.ts";

test("a node sends the fields of its profile that release 0.3.0 reads", async () => {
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
  const own = Buffer.from(JSON.stringify({ version: 3, logsWrites: true, timeMs: 0 }));
  const response = await peer.request(node.address, "quorate.replicate/version", own);
  expect(JSON.parse(Buffer.from(response).toString())).toMatchObject({
    version: 3,
    timeMs: expect.any(Number),
    logsWrites: true,
    hasDoubt: false,
    migrationMs: 0,
    backups: { writes: false, restores: false },
  });
});
