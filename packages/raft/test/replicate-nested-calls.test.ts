import { expect, test } from "vitest";
import { replicateInMemory } from "../src/index.ts";

test("an action that calls another through the node is rejected, and neither takes effect", async () => {
  await using cluster = await replicateInMemory({
    state: { points: 0 },
    actions: {
      award: (state) => ++state.points,
      order(state): void {
        state.points += 10;
        void cluster.nodes[0].actions.award();
      },
    },
  });
  await expect(cluster.nodes[0].actions.order()).rejects.toThrow("cannot call actions.award()");
  expect(await cluster.nodes[0].actions.award()).toBe(1);
});
