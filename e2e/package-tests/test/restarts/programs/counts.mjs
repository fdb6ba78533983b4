import assert from "node:assert/strict";

/** A replicated count of each lane's calls, which shows a call that was lost or applied twice. */
export const counts = {
  state: new Map(),
  actions: { add: (state, lane) => state.set(lane, (state.get(lane) ?? 0) + 1).get(lane) },
  queries: { lanes: (state) => state.size },
};

export const callsOf = ({ actions, queries }) => [
  async ({ lane, count }) => assert.equal(await actions.add(lane), count),
  () => queries.lanes(),
];
