import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { expect, it, onTestFinished } from "vitest";
import { bytes } from "../src/compliance/bytes.ts";
import { FRAME } from "../src/session/frame.ts";
import { FrameDecoder } from "../src/tcp/frame-decoder.ts";
import { answer, frame, greeted, greeting, rawSocket } from "./raw-peer.ts";
import { tcpNode } from "./tcp-node.ts";

function onStart(operation: string, listener: (message: any) => void) {
  subscribe(`tracing:quorate:${operation}:start`, listener);
  onTestFinished(() => void unsubscribe(`tracing:quorate:${operation}:start`, listener));
}

it.each([
  ["announces nothing", {}, [FRAME.NAME, FRAME.REQUEST]],
  ["accepts traces", { acceptsTraces: true }, [FRAME.NAME, FRAME.TRACE, FRAME.REQUEST]],
])("a peer that %s gets only the frames that it knows", async (_name, fields, expected) => {
  onStart("transport:request", (operation) => (operation.headers = { traceparent: "t" }));
  const alice = tcpNode("alice");
  await alice.start();
  const socket = await rawSocket(alice.address);
  socket.write(greeting("bob", "alice", fields));
  await answer(socket);

  const kinds: number[] = [];
  const decoder = new FrameDecoder(1_024, (kind, _number, id) => {
    kinds.push(kind);
    if (kind === FRAME.REQUEST) socket.write(frame(FRAME.RESPONSE, 0, id));
  });
  socket.on("data", (chunk) => decoder.push(chunk)).resume();
  await alice.request("bob", "m", bytes("hello"));
  expect(kinds).toEqual(expected);
});

it("a context applies to one request, and an unreadable one to none", async () => {
  const received: unknown[] = [];
  onStart("transport:handle", ({ receivedHeaders }) => received.push(receivedHeaders));
  const alice = tcpNode("alice");
  const handled = new Promise<void>((resolve) => {
    alice.onRequest("m", (_from, message) => (message.length > 0 && resolve(), message));
  });
  await alice.start();
  const socket = await greeted(alice.address, "bob", "alice");
  const trace = (json: string) => frame(FRAME.TRACE, 0, 0, bytes(json));
  const frames = [
    [frame(FRAME.NAME, 0, 0, bytes("m"))],
    [trace('{"headers":{"traceparent":"t"}}'), frame(FRAME.REQUEST, 0, 1)],
    [frame(FRAME.REQUEST, 0, 2)],
    [trace('{"headers":{"traceparent":7}}'), frame(FRAME.REQUEST, 0, 3)],
    [trace("not JSON"), frame(FRAME.REQUEST, 0, 4, bytes("last"))],
  ];
  socket.write(Buffer.concat(frames.flat()));
  await handled;
  expect(received).toEqual([{ traceparent: "t" }, {}, {}, {}]);
});
