import { createRegisterNode, LogRegisterStorage } from "@quorate/paxos/register";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

const members = ["a", "b", "c"];

/** Returns a function with which `b` replaces `a` by `d`. */
async function start(lab: Lab, count, keyBytes, valueBytes) {
  const nodes = [];
  for (const name of [...members, "d"]) {
    const { fileSystem, ...rest } = await lab.process(name);
    const options = { members, directory: "/data" };
    const storage = new LogRegisterStorage({ ...options, nodeId: name }, fileSystem);
    const node = createRegisterNode(options, { ...rest, storage });
    lab.defer(() => node.stop());
    await node.start();
    nodes.push(node);
  }
  const keys = Array.from({ length: count }, (_, at) => String(at).padEnd(keyBytes));
  const writes = keys.map((key) => nodes[1].set(key, Buffer.alloc(valueBytes)));
  for (const { kind } of await Promise.all(writes)) expect(kind).toBe("committed");
  return async () =>
    expect(await nodes[1].changeMembers(["b", "c", "d"])).toMatchObject({ kind: "committed" });
}

export const rows: Rows = {
  transfers: [
    {
      name: "a membership change with 150 of the largest keys and values",
      // Each value is read from two peers, and written to three.
      bytes: 5 * 150 * 65 * 1_024,
      prepare: (lab) => start(lab, 150, 1_024, 64 * 1_024),
    },
  ],
  freezes: [
    {
      name: "a membership change",
      withinMs: 2_000,
      async prepare(lab) {
        const change = await start(lab, 10, 10, 10);
        lab.freeze("a");
        return change;
      },
    },
  ],
};
