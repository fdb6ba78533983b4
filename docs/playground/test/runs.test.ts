import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Action, InvalidRunError } from "../src/consensus/model/action.ts";
import type { Cluster } from "../src/consensus/model/cluster.ts";
import { formatLink, MAX_LINK_CHARACTERS, parseLink } from "../src/consensus/model/link.ts";
import { type NodeId, NODES } from "../src/consensus/model/replica.ts";
import { ALGORITHMS, Run } from "../src/consensus/model/run.ts";

const ACTIONS_PER_RUN = 200;
const CHOICE = fc.record({
  control: fc.nat(24),
  node: fc.constantFrom(...NODES),
  other: fc.nat(99),
});

/** Maps a random choice to an action that the page offers in this state. Most are steps. */
function actionOf(
  cluster: Cluster,
  { control, node, other }: typeof CHOICE extends fc.Arbitrary<infer Choice> ? Choice : never,
): Action {
  const peer = NODES.filter((id) => id !== node)[other % 4]!;
  const status = cluster.status(node);
  const message = cluster.inFlight[other % cluster.inFlight.length];
  const offered: readonly (Action | false | undefined)[] = [
    { type: "write", node: cluster.leader ?? node, value: `v${other}` },
    { type: "write", node, value: `s${other}` },
    { type: status === "crashed" ? "restart" : "crash", node },
    status === "running" && { type: "pause", node },
    status !== "running" && { type: status === "paused" ? "resume" : "restart", node },
    status !== "running" && { type: status === "paused" ? "resume" : "restart", node },
    { type: cluster.isCut(node, peer) ? "heal" : "cut", node, peer },
    { type: "split", nodes: [node] },
    { type: "heal-all" },
    message && { type: "drop", ids: [message.id] },
  ];
  return offered[control] || { type: "step" };
}

function pictureOf({ cluster }: Run): unknown {
  const nodes = NODES.map((id) => [cluster.status(id), cluster.state(id)]);
  return [nodes, cluster.inFlight.map(({ id, label }) => [id, label]), cluster.sentences];
}

it.each(["raft", "paxos", "zab"] as const)(
  "a follower of %s that hears nothing stands exactly when its timer said, after any run",
  async (algorithm) => {
    const [scenario] = ALGORITHMS[algorithm].scenarios;
    const choices = fc.array(CHOICE, { maxLength: 60, size: "max" });
    const property = fc.property(choices, (chosen) => {
      const { cluster } = new Run({ algorithm, scenario });
      for (const choice of chosen) cluster.apply(actionOf(cluster, choice));
      for (const node of NODES) cluster.apply({ type: "split", nodes: [node] });
      const follows = (id: NodeId): boolean =>
        cluster.status(id) === "running" && cluster.state(id).role === "follower";
      const due = NODES.filter(follows).map((id) => ({
        id,
        atMs: cluster.nowMs + cluster.electionTimerMs(id)!,
      }));
      for (const { id, atMs } of due.toSorted((a, b) => a.atMs - b.atMs)) {
        while (follows(id) && cluster.nowMs <= atMs) cluster.apply({ type: "step" });
        expect(cluster.nowMs).toBe(atMs);
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 15 });
  },
);

describe.each(["raft", "paxos", "zab"] as const)("a random run of %s", (algorithm) => {
  it("never disagrees on a committed entry, describes every action, and replays from its link", async () => {
    const [scenario] = ALGORITHMS[algorithm].scenarios;
    const choices = fc.array(CHOICE, { minLength: ACTIONS_PER_RUN, maxLength: ACTIONS_PER_RUN });
    const property = fc.property(fc.nat(9_999), fc.noBias(choices), (seed, chosen) => {
      const run = new Run({ algorithm, scenario, seed, actions: [] });
      const agreed: string[] = [];
      for (const choice of chosen) {
        run.apply(actionOf(run.cluster, choice));
        expect(run.cluster.sentences.join(" ")).toMatch(/^(?!.*(\{\}|undefined|NaN)).+[.”]$/);
        for (const { log, committed } of NODES.map((id) => run.cluster.state(id))) {
          const values = log.slice(0, committed).map((cell) => cell!.value ?? "no-op");
          agreed.push(...values.slice(agreed.length));
          expect(values.join()).toBe(agreed.slice(0, committed).join());
        }
      }
      expect(pictureOf(new Run(parseLink(formatLink(run))))).toEqual(pictureOf(run));
    });
    await fc.assert(property, { numRuns: 8 });
  });
});

describe("a link", () => {
  it("keeps the reader's place in a scenario", () => {
    const scenario = ALGORITHMS.raft.scenarios.find(({ id }) => id === "figure8")!;
    const run = new Run({ algorithm: "raft", scenario });
    while (run.guide!.chapter < 4) run.advance();
    expect(new Run(parseLink(formatLink(run))).guide).toEqual(run.guide);
  });

  it.each([
    ["raft.free", "it is incomplete"],
    ["constructor.free.1.", "its algorithm is unknown"],
    ["raft.adopt.1.", "its scenario is unknown"],
    ["raft.free.1.s2-wF1", "its part 2 is unreadable"],
    ["raft.free.1.wA<b>", "its part 1 is unreadable"],
    ["raft.free.1.kAA", "its part 1 is unreadable"],
    ["raft.free.1.iABCDE", "its part 1 is unreadable"],
    ["raft.free.1.s2001", "it has more than 2000 actions"],
    ["raft.free.1.rA", "A is running, not crashed"],
    ["paxos.free.1.d7", "the message is not in flight"],
  ])("%s is rejected because %s", (text, reason) => {
    expect(() => new Run(parseLink(`#run=${text}`))).toThrow(new InvalidRunError(reason));
  });

  it("is rejected if it is too long", () => {
    expect(() => parseLink("#run=".padEnd(MAX_LINK_CHARACTERS + 1, "s"))).toThrow("longer than");
  });
});
