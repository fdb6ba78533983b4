import { expect, it } from "vitest";
import { toProgram } from "../src/replicate/definition.ts";
import { encodeEntry } from "../src/replicate/entry.ts";
import { Replica } from "../src/replicate/replica.ts";
import { encodeState } from "../src/replicate/state/state-codec.ts";

const UNOBSERVED = new Proxy({}, { get: () => () => false });

it("verifies more calls than one checkpoint holds, while further calls run", () => {
  const state = { n: 0 };
  const [leader, other] = [1, 2].map((step) => {
    const actions = { idle: () => {}, add: (own) => void (own.n += step) };
    return new Replica(toProgram({ state, actions }), UNOBSERVED);
  });
  const commit = (entry): void => {
    const committed = { index: leader.index + 1, command: encodeEntry(entry) };
    for (const replica of [leader, other]) replica.apply([committed]);
  };
  const call = (names: readonly string[]): void => {
    const calls = names.map((name) => [name, []]);
    commit({ kind: "batch", caller: "c", sequence: leader.index, version: 1, timeMs: 0, calls });
  };
  const [bytes] = encodeState(state);
  commit({ kind: "begin", id: "t" });
  commit({ kind: "part", id: "t", part: 0, frame: 0, bytes });
  commit({ kind: "install", id: "t", parts: 1, version: 1 });

  call([...Array(10_000).fill("idle"), "add"]);
  const first = leader.checkpoint();
  call(["idle"]);
  commit(first);
  expect([other.unverifiedCalls, other.divergence]).toEqual([2, undefined]);
  commit(leader.checkpoint());
  expect([leader.unverifiedCalls, leader.divergence]).toEqual([0, undefined]);
  expect(other.divergence).toMatchObject({ action: "add" });
});
