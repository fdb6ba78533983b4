import { describe, expect, it } from "vitest";
import { KnownNodes } from "../src/nodes/known-nodes.ts";

const at = (port: number) => ({ host: "127.0.0.1", port });

describe("the known nodes", () => {
  it("follow the latest update: new peers are added and existing ones are untouched", () => {
    const calls: string[] = [];
    const transport = {
      addPeer: (id: string) => void calls.push(`add ${id}`),
      removePeer: (id: string) => void calls.push(`remove ${id}`),
    };
    const known = new KnownNodes(transport, { n1: at(1), n2: at(2) });
    known.onMessage({ n2: at(2), n3: at(3) });
    expect(known.ids()).toEqual(["n2", "n3"]);
    expect(calls).toEqual(["remove n1", "add n3"]);
  });

  it("follow a name that returns with another address between two updates", () => {
    const added: unknown[] = [];
    const transport = { addPeer: (...peer) => void added.push(peer), removePeer: () => {} };
    new KnownNodes(transport, { n1: at(1), n4: at(5) }).update({ n1: at(1), n4: at(4) });
    expect(added).toEqual([["n4", at(4)]]);
  });

  it("leave an application's own messages to the application", () => {
    const known = new KnownNodes({ addPeer: () => {}, removePeer: () => {} }, { n1: at(1) });
    const own = ["reload", null, {}, { n1: "drain" }, { database: at(5) }];
    const messages = [{ n1: at(1), n2: at(2) }, { isCutOff: false }];
    expect([...own, ...messages].filter((message) => known.handles(message))).toEqual(messages);
  });
});

it.each(["0.0.0.0:7001", { host: "0.0.0.0", port: 7001 }])(
  "listening at %j needs TLS",
  (listen) => {
    const options = { nodeId: "n1", clusterId: "soup", listen: listen as never };
    expect(() => KnownNodes.connect(options)).toThrow("must not listen at 0.0.0.0 without TLS");
  },
);
