import { setLogger } from "@quorate/runtime";
import { expect, onTestFinished, test } from "vitest";
import { replicateInMemory } from "../src/index.ts";

async function start(actions) {
  const warnings = [];
  const record = (fields, message) => warnings.push({ ...fields, message });
  setLogger({ warn: record, error: record });
  onTestFinished(() => setLogger(undefined));
  const cluster = await replicateInMemory({
    state: { users: new Map(), tags: new Set() },
    actions,
  });
  onTestFinished(() => cluster.stop());
  return { cluster, warnings };
}

test("an action that returns the result of set or add returns the whole collection", async () => {
  const { cluster } = await start({
    saveUser: (state, id) => state.users.set(id, { tags: state.tags.size }),
    tag(state, tag) {
      return state.tags.add(tag);
    },
  });
  for (const { actions } of [cluster.client, ...cluster.nodes]) {
    expect(await actions.tag("new")).toEqual(new Set(["new"]));
    expect(await actions.saveUser("ada")).toEqual(new Map([["ada", { tags: 1 }]]));
  }
});

test("a timer's result is not copied, and a promise still fails the timer", async () => {
  let copies = 0;
  const { cluster, warnings } = await start({
    plan(_state, action) {
      this.schedule(action, this.now + 60_000, action);
    },
    saveUser: (state) => state.users.set("ada", {}),
    watched: () => ({
      get copies() {
        return ++copies;
      },
    }),
    promise: (state) => Promise.resolve(state.tags.add("lost").size),
  });
  for (const name of ["saveUser", "watched", "promise"]) await cluster.client.actions.plan(name);
  await cluster.advance(60_000);
  const state = await cluster.nodes[0].read((all) => all);
  expect(state).toEqual({ users: new Map([["ada", {}]]), tags: new Set() });
  expect(copies).toBe(0);
  expect(warnings).toMatchObject([{ code: "QUORATE_TIMER_FAILED", action: "promise" }]);
  await cluster.client.actions.watched();
  expect(copies).toBeGreaterThan(0);
});

test("a client's concurrent calls succeed, although their results together exceed the limit", async () => {
  const { cluster } = await start({ read: (_state, length) => new Uint8Array(length) });
  const { actions } = cluster.client;
  await actions.read(0);
  const lengths = [...Array(150).fill(60_000), 4_000_000];
  const results = await Promise.all(lengths.map((length) => actions.read(length)));
  expect(results.map(({ length }) => length)).toEqual(lengths);
});
