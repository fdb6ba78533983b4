import { setImmediate } from "node:timers/promises";
import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork } from "@quorate/transport";
import { describe, expect, it, onTestFinished } from "vitest";
import { ConnectedNodes } from "../src/nodes/connected-nodes.ts";
import { serveVotes } from "../src/nodes/node-votes.ts";

const MEMBERS = ["n3", "n4", "n5"];
const FOUNDERS = ["n1", "n2", "n3"];
const admitted = async () => ({ votes: true }) as const;

interface Queue {
  /** The voters that each member reports. */
  readonly views: readonly (readonly string[])[];
  readonly leader?: string;
  readonly down?: readonly string[];
  /** How long n5 takes to respond, although its process is up. */
  readonly delayMs?: number;
  readonly isDeclared?: boolean;
}

const clock = new VirtualClock();

/** Like `clock.until`, but also waits for the modules that a backup imports. */
async function outcomeOf<T>(promise: Promise<T>): Promise<T> {
  const settled = promise.then(
    () => true,
    () => true,
  );
  while (!(await Promise.race([settled, setImmediate(false)]))) await clock.advance(10);
  return promise;
}

/** Connects to a cluster that n1 and n2 have left, and whose nodes report a queue. */
async function connect({
  views,
  leader,
  down = [],
  delayMs = 0,
  isDeclared = false,
}: Queue): Promise<ConnectedNodes> {
  const network = createMemoryNetwork({}, { clock, random: seededRandom("queue") });
  for (const [at, id] of MEMBERS.entries()) {
    const logOf = (voters: readonly string[]) => ({
      status: () => ({ leader, term: 1, voters, isVoter: voters.includes(id) }),
      reconfigure: async () => ({ kind: "committed" }),
    });
    const logs = new Map([
      ["coordination", logOf(MEMBERS)],
      ["queue", logOf(views[at]!)],
    ]);
    const config = { votes: true, changeMembers: admitted };
    const transport = network.transport(id);
    const onRequest = (protocol, respond) =>
      transport.onRequest(protocol, async (...request) => {
        if (id === "n5") await pause(clock, delayMs, []);
        return respond(...request);
      });
    serveVotes(logs as never, config, { onRequest } as never, { shards: [], queue: true });
    await transport.start();
  }
  const transport = network.transport("gateway");
  await transport.start();
  const directory = { nodeIds: MEMBERS, founders: FOUNDERS, formerIds: ["n1", "n2"] };
  const processes = {
    directory,
    processes: MEMBERS.map((id) => ({ id, isUp: !down.includes(id) })),
    keep: async (changed: object) => Object.assign(directory, changed),
    end: async () => {},
    directoryOf: String,
  };
  const known = { transport, ids: () => MEMBERS };
  const options = { shards: [], queue: isDeclared };
  const nodes = new ConnectedNodes(processes as never, known as never, options);
  onTestFinished(() => nodes.disconnect());
  return nodes;
}

/** Whether a backup has the queue. If not, it must say so. */
async function isBackedUp({ backup }: ConnectedNodes): Promise<boolean> {
  const { sections, notIncluded } = await outcomeOf(backup.layout());
  const hasQueue = sections.some(({ name }) => name === "queue");
  expect(notIncluded.join().includes("has no majority")).toBe(!hasQueue);
  return hasQueue;
}

describe("a queue whose voters are not the cluster's members", () => {
  it.each([
    ["gets them with the next change", { views: [["n3"], ["n3"], ["n3"]], leader: "n3" }, true],
    ["is covered although one replica lags", { views: [MEMBERS, MEMBERS, FOUNDERS] }, true],
    ["blocks nothing once its voters have left", { views: [FOUNDERS, FOUNDERS, FOUNDERS] }, false],
    [
      "blocks nothing if one voter has left and another is down",
      { views: MEMBERS.map(() => ["n1", "n3", "n5"]), down: ["n5"] },
      false,
    ],
    [
      "blocks nothing if one voter has left and another hangs",
      { views: MEMBERS.map(() => ["n1", "n3", "n5"]), delayMs: 3_600_000 },
      false,
    ],
    [
      "is covered if one voter has left and another is slow",
      { views: MEMBERS.map(() => ["n1", "n3", "n5"]), leader: "n3", delayMs: 2_500 },
      true,
    ],
    [
      "blocks nothing if its only voter is down",
      { views: [["n5"], ["n5"], ["n5"]], down: ["n5"] },
      false,
    ],
  ])("%s", async (_title, queue, isCovered) => {
    const nodes = await connect(queue);
    expect(await isBackedUp(nodes)).toBe(isCovered);
    const { steps } = await outcomeOf(nodes.members.remove("n5"));
    expect(steps.includes("n3, n4 vote in queue")).toBe(isCovered);
    expect(steps.join().includes("the queue was left out")).toBe(!isCovered);
  });

  it("counts the vote of a node that is joining", async () => {
    const nodes = await connect({ views: MEMBERS.map(() => ["n3", "n4"]), leader: "n3" });
    await nodes.processes.keep({ nodeIds: ["n3"], change: { joins: "n4" } });
    expect(await isBackedUp(nodes)).toBe(true);
  });

  it("does not count the vote of a joining node that hangs", async () => {
    const nodes = await connect({ views: MEMBERS.map(() => ["n3", "n5"]), delayMs: 3_600_000 });
    await nodes.processes.keep({ nodeIds: ["n3"], change: { joins: "n5" } });
    expect(await isBackedUp(nodes)).toBe(false);
  });

  it("is covered before a dead voter's successor has received the joint configuration", async () => {
    const old = ["n2", "n3", "n4"];
    const nodes = await connect({ views: [[...old, "n5"], [...old, "n5"], old], leader: "n3" });
    await nodes.processes.keep({ nodeIds: old, change: { joins: "n5", leaves: "n2" } });
    expect(await isBackedUp(nodes)).toBe(true);
  });

  it.each([
    ["only lacks a leader", { views: [["n3"], ["n3"], ["n3"]] }],
    ["has all members as voters", { views: [MEMBERS, MEMBERS, MEMBERS], down: ["n3", "n4"] }],
    ["is declared", { views: [FOUNDERS, FOUNDERS, FOUNDERS], isDeclared: true }],
  ])("is never left out if it %s", async (_title, queue) => {
    const nodes = await connect(queue);
    expect(await isBackedUp(nodes)).toBe(true);
    await expect(outcomeOf(nodes.members.remove("n5"))).rejects.toThrow("without a vote");
  });
});
