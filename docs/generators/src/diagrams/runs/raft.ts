import assert from "node:assert/strict";
import { type Entry, LOG_START, payloadOf } from "@quorate/replication/internal";
import { type Message, RaftCore, RaftLog } from "@quorate/raft/internal";
import type { Random } from "@quorate/runtime";
import { CORE_OPTIONS, type Envelope, exchange } from "../core-network.ts";
import { Sequence } from "../sequence.ts";
import { box, MARGIN, path, picture, text } from "../svg.ts";

const NODES = ["A", "B", "C"] as const;
const TICK_MS = 10;
const MAX_TICKS = 1_000;
const PANEL_HEIGHT = 168;

/** Three cores whose election timeouts expire in the order of their names. */
class Cluster {
  readonly cores = { A: startCore("A", 0), B: startCore("B", 0.3), C: startCore("C", 0.9) };
  isolated: string | undefined;
  onDelivered: (envelope: Envelope<Message>) => void = () => {};

  runUntil(isDone: () => boolean): void {
    for (let ticks = 0; !isDone(); ticks++) {
      assert(ticks < MAX_TICKS, "the cluster did not reach the expected state");
      for (const id of NODES) this.cores[id].tick(TICK_MS);
      this.#exchange();
    }
  }

  write(leader: "A" | "B", command: string): void {
    assert.equal(typeof this.cores[leader].propose(Buffer.from(command)), "number");
    this.#exchange();
  }

  #exchange(): void {
    exchange<Message>(this.cores, (envelope, arrive) => {
      if (envelope.from === this.isolated || envelope.to === this.isolated) return;
      arrive();
      this.onDelivered(envelope);
    });
  }
}

function startCore(id: string, draw: number): RaftCore {
  const random: Random = { next: () => draw, fork: () => random };
  const options = {
    id,
    group: "example", // With this name, B is the first successor of A.
    voters: NODES,
    ...CORE_OPTIONS,
  };
  const hardState = { term: 0, votedFor: undefined };
  return new RaftCore(options, { hardState, snapshot: LOG_START, log: new RaftLog() }, random);
}

export function raftElection(): string {
  const sequence = new Sequence(NODES);
  const cluster = new Cluster();
  const { A, B, C } = cluster.cores;
  let wasLeader = false;
  let committed = 0;
  cluster.onDelivered = ({ from, to, message }) => {
    const label = labelOf(message);
    if (label) sequence.message(from, to, label);
    if (!wasLeader && A.role === "leader") sequence.note("A", "2 of 3 votes:\nleader", "green");
    if (A.server.commitIndex > committed) {
      sequence.note("A", `on 2 of 3 disks:\nentry ${A.server.commitIndex} is committed`, "green");
    }
    wasLeader = A.role === "leader";
    committed = A.server.commitIndex;
  };

  sequence.heading("A's election timeout expires first");
  cluster.runUntil(() => A.role === "leader");
  sequence.heading("A client asks A to write x=1");
  cluster.write("A", "x=1");
  cluster.runUntil(() => B.server.commitIndex === 2 && C.server.commitIndex === 2);
  assert.deepEqual(commandsOf(C), ["no-op", "x=1"]);
  return sequence.draw("Raft elects a leader and commits a write");
}

/** Returns undefined for pre-votes and heartbeats, which the picture omits. */
function labelOf(message: Message): string | undefined {
  switch (message.type) {
    case "vote-request":
      return `vote for me in term ${message.term}`;
    case "vote-granted":
      return "vote granted";
    case "append-request":
      return `append entry ${message.previous.index + 1}: ${[...message.entries].map(commandOf).join(", ")}`;
    case "append-accepted":
      return `stored up to ${message.matchIndex}`;
    case "commit-notice":
      return `committed up to ${message.commitIndex}`;
    default:
      return undefined;
  }
}

export function raftPartition(): string {
  const cluster = new Cluster();
  const { A, B, C } = cluster.cores;
  cluster.runUntil(() => A.role === "leader");
  cluster.write("A", "x=1");
  cluster.runUntil(() => B.server.commitIndex === 2 && C.server.commitIndex === 2);

  cluster.isolated = "A";
  cluster.write("A", "x=2");
  assert.equal(A.server.commitIndex, 2);
  const shapes = drawLogs(cluster, 0, "1. A is cut off, and appends x=2");

  cluster.runUntil(() => B.role === "leader");
  cluster.write("B", "x=3");
  cluster.runUntil(() => C.server.commitIndex === 4);
  assert.equal(A.role, "leader");
  assert.deepEqual(commandsOf(A), ["no-op", "x=1", "x=2"]);
  shapes.push(...drawLogs(cluster, 1, "2. B wins term 2, and commits x=3"));

  cluster.isolated = undefined;
  cluster.runUntil(() => A.server.commitIndex === 4);
  for (const core of [A, B, C])
    assert.deepEqual(commandsOf(core), ["no-op", "x=1", "no-op", "x=3"]);
  shapes.push(...drawLogs(cluster, 2, "3. A returns, and B repairs its log"));

  const top = 3 * PANEL_HEIGHT + 8;
  return picture("The logs of three Raft nodes during a partition", top + 38, [
    ...shapes,
    box(50, top, 70, "term 1", "blue"),
    box(128, top, 70, "term 2", "orange"),
    path(["M", 200, top + 13, "h 36"], "line"),
    text(244, top + 13, "known as committed", "start"),
  ]);
}

function drawLogs({ cores }: Cluster, panel: number, heading: string): string[] {
  const top = panel * PANEL_HEIGHT;
  const xOf = (index: number): number => 82 + 68 * index;
  const rows = NODES.flatMap((id, row) => {
    const { role, server } = cores[id];
    const y = top + 54 + 37 * row;
    const cells = Array.from(server.log.slice(1)).map((entry, at) => {
      const tone = server.log.termAt(at + 1) === 1 ? "blue" : "orange";
      return box(xOf(at + 1), y, 62, commandOf(entry), tone);
    });
    const committed = ["M", xOf(1) - 31, y + 30, "H", xOf(server.commitIndex) + 31];
    const name = role === "leader" ? `${id}, leader` : id;
    return [text(2 * MARGIN, y + 13, name, "start"), ...cells, path(committed, "line")];
  });
  const indexes = [1, 2, 3, 4].map((index) => text(xOf(index), top + 43, `${index}`, "plain"));
  return [text(MARGIN, top + 22, heading, "start bold"), ...indexes, ...rows];
}

function commandsOf({ server }: RaftCore): string[] {
  return Array.from(server.log.slice(1)).map(commandOf);
}

function commandOf(entry: Entry): string {
  return Buffer.from(payloadOf(entry)).toString() || "no-op";
}
