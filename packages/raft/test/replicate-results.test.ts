import { setLogger } from "@quorate/runtime";
import { expect, onTestFinished, test } from "vitest";
import { replicateInMemory } from "../src/index.ts";

async function start(actions, entries = 0) {
  const warnings = [];
  const record = (fields, message) => warnings.push({ ...fields, message });
  setLogger({ warn: record, error: record });
  onTestFinished(() => setLogger(undefined));
  const users = new Map(Array.from({ length: entries }, (_, id) => [id, { id }]));
  const cluster = await replicateInMemory({ state: { users, tags: new Set() }, actions });
  onTestFinished(() => cluster.stop());
  return { cluster, warnings };
}

const save = (state, id) => state.users.set(id, {});

test("an action that returns the result of set or add keeps it, and is reported once", async () => {
  const { cluster, warnings } = await start({
    saveUser: (state, id) => state.users.set(id, { tags: state.tags.size }),
    tag(state, tag) {
      return state.tags.add(tag);
    },
  });
  for (const { actions } of [cluster.client, ...cluster.nodes]) {
    expect(await actions.tag("new")).toEqual(new Set(["new"]));
    expect(await actions.saveUser("ada")).toEqual(new Map([["ada", { tags: 1 }]]));
  }
  const code = "QUORATE_RETURNED_COLLECTION";
  expect(warnings).toEqual([
    { code, action: "tag", message: expect.stringMatching(/"tag" returns a whole Set.*braces/) },
    { code, action: "saveUser", message: expect.stringMatching(/"saveUser".* Map.*braces/) },
  ]);
});

test.for([
  [998, []],
  [999, ["viaVariable", "viaFunction"]],
])("with %i entries and a new one, indirect returns report %j", async ([entries, reported]) => {
  const actions = {
    viaVariable({ users }, id) {
      users.set(id, {});
      return users;
    },
    viaFunction: (state, id) => save(state, id),
  };
  const { cluster, warnings } = await start(actions, entries);
  for (const name of Object.keys(actions)) await cluster.client.actions[name]("ada");
  expect(warnings.map(({ action }) => action)).toEqual(reported);
});

test("an action that names the collection to return, or returns a new one, is not reported", async () => {
  const actions = {
    braces(state) {
      state.users.set(1, {});
    },
    named(state) {
      state.tags.add(1);
      return state.tags;
    },
    unchanged: (state) => state.users,
    size: (state) => state.users.set(2, {}).size,
    entry: (state) => state.users.set(3, new Set()).get(3),
    copy: (state) => new Map(state.users.set(4, {})),
    created: (state) => new Set(state.tags).add(2),
  };
  const { cluster, warnings } = await start(actions, 1_000);
  for (const name of Object.keys(actions)) await cluster.client.actions[name]();
  expect(warnings).toEqual([]);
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
