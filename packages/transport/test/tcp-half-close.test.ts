import { buffer } from "node:stream/consumers";
import { systemClock } from "@quorate/runtime";
import { expect, it } from "vitest";
import { FRAME } from "../src/session/frame.ts";
import { frame, greeted } from "./raw-peer.ts";
import { tcpNode } from "./tcp-node.ts";

it("a busy node responds to all requests that precede a peer's FIN before it sends its own", async () => {
  let workedMs = 0;
  const clock = { ...systemClock, now: () => systemClock.now() + workedMs };
  const node = tcpNode("node", {}, { clock });
  // Each request uses up a time slice, so the FIN is read while the others still wait.
  node.onRequest("work", (_from, message) => ((workedMs += 150), message));
  await node.start();
  const socket = await greeted(node.address, "peer", "node");
  const jobs = Array.from({ length: 12 }, (_, at) => `<job ${at}>`);
  const requests = jobs.map((job, at) => frame(FRAME.REQUEST, 0, at + 1, Buffer.from(job)));
  socket.end(Buffer.concat([frame(FRAME.NAME, 0, 0, Buffer.from("work")), ...requests]));
  expect(String(await buffer(socket)).match(/<job \d+>/g)).toEqual(jobs);
});
