import * as fc from "fast-check";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { systemClock } from "@quorate/runtime";
import { createMemoryNetwork } from "@quorate/transport";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { type Founding, type Introduction, originOf } from "../src/nodes/core/founding.ts";
import { fetchFounding, enterCluster } from "../src/nodes/machines/founding.ts";

const NODES = ["n1", "n2", "n3"];

describe("cluster bootstrap", () => {
  it("never treats a node as new if it lost its data after another node participated", async () => {
    const node = fc.nat(NODES.length - 1);
    const step = fc.oneof(
      { weight: 6, arbitrary: fc.record({ kind: fc.constant("ask"), at: node, other: node }) },
      { weight: 3, arbitrary: fc.record({ kind: fc.constant("decide"), at: node, other: node }) },
      { weight: 1, arbitrary: fc.record({ kind: fc.constant("lose"), at: node, other: node }) },
    );
    let foundings = 0;
    let losses = 0;
    await fc.assert(
      fc.property(fc.array(step, { minLength: 60, maxLength: 120, size: "max" }), (steps) => {
        let births = 0;
        const begin = () => ({
          birth: String(++births),
          founding: undefined as Founding | undefined,
          answers: new Map<string, Introduction>(),
          /** The nodes that were participating when they lost their data. */
          witnesses: [] as string[],
        });
        const nodes = NODES.map(begin);
        for (const { kind, at, other } of steps) {
          const [own, asked] = [nodes[at]!, nodes[other]!];
          if (kind === "ask" && at !== other) {
            const { birth, founding } = asked;
            own.answers.set(NODES[other]!, { birth, ...(founding && { founding }) });
          } else if (kind === "lose") {
            const took = nodes.filter((each) => each !== own && each.founding);
            const witnesses = own.founding ? took.map(({ birth }) => birth) : [];
            nodes[at] = { ...begin(), witnesses: [...witnesses, ...own.witnesses] };
          } else if (kind === "decide" && !own.founding) {
            const origin = originOf(NODES[at]!, own.birth, NODES, own.answers, {});
            const isWitnessed = nodes.some(({ birth }) => own.witnesses.includes(birth));
            if (origin.kind === "lost") losses++;
            if (origin.kind !== "founder") continue;
            expect(isWitnessed).toBe(false);
            own.founding = origin.founding;
            foundings++;
          }
        }
      }),
      { seed: 21, numRuns: 300 },
    );
    expect([foundings > 100, losses > 100]).toEqual([true, true]);
  });
});

describe("starting nodes", () => {
  let root: string;
  let network: ReturnType<typeof createMemoryNetwork>;
  const waits: string[] = [];

  beforeEach(async () => {
    root = await mkdtemp(join(tmpdir(), "founding-"));
    network = createMemoryNetwork();
  });
  afterEach(() => rm(root, { recursive: true }));

  async function start(nodeId: string, settings: unknown = nodeId) {
    const transport = network.transport(nodeId);
    await transport.start();
    const directory = join(root, nodeId);
    const onWait = (reason: string) => waits.push(`${nodeId}: ${reason}`);
    const options = { directory, nodes: NODES, settings, onWait };
    const entered = enterCluster(options, transport, systemClock);
    return { transport, entered };
  }

  it("create the cluster with the first node's settings once all run, and detect later data loss", async () => {
    const started = await Promise.all(NODES.map((node) => start(node)));
    const entries = await Promise.all(started.map(({ entered }) => entered));
    expect(entries.map(({ kind }) => kind)).toEqual(["founder", "founder", "founder"]);
    expect(new Set(entries.map(({ founding }) => JSON.stringify(founding))).size).toBe(1);
    expect(entries[2]!.founding.settings).toBe("n1");
    await Promise.all(entries.map((entry) => entry.hasEntered()));
    expect(waits.join()).toContain("waiting for n");

    await Promise.all([started[1]!.transport.stop(), started[2]!.transport.stop()]);
    await rm(join(root, "n2"), { recursive: true });
    const [lost, back, joins] = await Promise.all(["n2", "n3", "n4"].map((node) => start(node)));
    expect((await back!.entered).kind).toBe("returns");
    expect((await joins!.entered).kind).toBe("newcomer");
    const again = await lost!.entered;
    expect(again.kind).toBe("lost");
    await again.hasEntered();
    await lost!.transport.stop();
    expect((await (await start("n2")).entered).kind).toBe("returns");

    const client = network.transport("gateway");
    await client.start();
    const { settings } = await fetchFounding(NODES, client, systemClock, () => {});
    expect(settings).toBe("n1");
  });

  it("reject another node's data directory", async () => {
    await Promise.all(NODES.map(async (node) => (await start(node)).entered));
    const transport = network.transport("n5");
    await transport.start();
    const options = { directory: join(root, "n1"), nodes: NODES, settings: 1, onWait: () => {} };
    await expect(enterCluster(options, transport, systemClock)).rejects.toThrow("the data of n1");
  });
});
