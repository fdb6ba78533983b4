import { createMemoryNetwork } from "@quorate/transport";
import { expect, it } from "vitest";
import { createLeaderlessClient, startLeaderlessNode } from "../src/index.ts";

const TYPO = { typo: true };
const transport = createMemoryNetwork().transport("client");
const client = createLeaderlessClient({ nodes: ["n1"] }, { transport });

it("copies must be at least 1", async () => {
  const message = "copies must be a finite number of at least 1";
  expect(() => createLeaderlessClient({ nodes: [], copies: 0 }, { transport })).toThrow(message);
  await expect(client.get("k", { copies: 0 })).rejects.toThrow(message);
  await expect(client.put("k", "v", { copies: 0 })).rejects.toThrow(message);
});

it.each([
  ["createLeaderlessClient", () => createLeaderlessClient(TYPO, { transport })],
  [
    "createLeaderlessClient's dependencies",
    () => createLeaderlessClient({ nodes: [] }, { transport, ...TYPO }),
  ],
  ["startLeaderlessNode", () => startLeaderlessNode(TYPO, { transport })],
  [
    "startLeaderlessNode with an address",
    () => startLeaderlessNode({ listen: "127.0.0.1:1", ...TYPO }),
  ],
  ["client.get", () => client.get("k", TYPO)],
  ["client.keys", () => client.keys(TYPO).next()],
  ["client.put", () => client.put("k", "v", TYPO)],
  ["client.delete", () => client.delete("k", TYPO)],
])("%s throws for an unknown option, and lists the valid ones", async (_, call) => {
  await expect((async () => call())()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(
      /unknown option "[\w.]*typo"; (valid options: |it has no options)/,
    ),
  });
});
