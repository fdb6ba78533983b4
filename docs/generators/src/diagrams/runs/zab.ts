import assert from "node:assert/strict";
import { ConfiguredLog, createEntry, LOG_START, payloadOf } from "@quorate/replication/internal";
import { seededRandom } from "@quorate/runtime";
import { ZabCore, type ZabMessage as Message } from "@quorate/zab/internal";
import { CORE_OPTIONS, exchange } from "../core-network.ts";
import { Sequence } from "../sequence.ts";

const NODES = ["A", "B", "C"] as const;

/** Starts a node that has stored these commands in epoch 1. */
function startCore(id: string, ...commands: string[]): ZabCore {
  const options = { ...CORE_OPTIONS, id, voters: NODES, maxLogBytesInMemory: 1_000 };
  const entries = commands.map((command) => createEntry(1, "command", Buffer.from(command)));
  const log = new ConfiguredLog(LOG_START, entries);
  const stored = { acceptedEpoch: 1, currentEpoch: 1, snapshot: LOG_START, log };
  return new ZabCore(options, stored, seededRandom(id));
}

export function zabPhases(): string {
  const sequence = new Sequence(NODES);
  const cores = { B: startCore("B", "x=1", "x=2"), C: startCore("C", "x=1") };
  const { B, C } = cores;
  const headings = new Map<Message["type"], string>([
    ["notification", "Election: A has crashed, and C's timer expires"],
    ["new-epoch", "Discovery"],
    ["proposal", "Synchronization"],
  ]);
  const run = (): void =>
    exchange<Message>(cores, ({ from, to, message }, arrive) => {
      if (to === "A") return;
      const heading = headings.get(message.type);
      if (heading) sequence.heading(heading);
      headings.delete(message.type);
      const committed = B.server.commitIndex;
      arrive();
      sequence.message(from, to, labelOf(message));
      if (B.server.commitIndex === committed) return;
      sequence.note("B", `committed\nup to entry ${B.server.commitIndex}`, "green");
    });

  C.tick(400);
  run();
  assert.equal(B.role, "leader");
  assert.deepEqual(C.server.log.last, { index: 2, term: 1 });
  sequence.heading("Broadcast: a client asks B to write x=3");
  B.propose(Buffer.from("x=3"));
  run();
  assert.equal(C.server.commitIndex, 3);
  return sequence.draw("Zab replaces a leader and commits a write");
}

function labelOf(message: Message): string {
  switch (message.type) {
    case "notification":
      return message.votesForYou
        ? "I vote for you"
        : `my last zxid is ${message.last.term}:${message.last.index}`;
    case "new-epoch":
      return `new epoch ${message.epoch}`;
    case "ack-epoch":
      return "promised";
    case "proposal":
      return `entry ${message.previous.index + 1}: ${Buffer.from(payloadOf([...message.entries][0]!)).toString()}`;
    case "new-leader":
      return "that is all";
    case "ack":
      return `${message.isSynchronized ? "in sync" : "stored"} up to ${message.index}`;
    case "commit":
      return `commit ${message.upTo.index}`;
    default:
      return assert.fail(`the picture has no ${message.type}`);
  }
}
