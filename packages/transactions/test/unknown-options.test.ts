import pg from "pg";
import { expect, it } from "vitest";
import {
  createTransactions,
  http,
  logDecisions,
  postgresOutbox,
  ThreePhaseCommit,
} from "../src/index.ts";
import { VirtualClock } from "@quorate/runtime/testing";
import { memoryDecisions } from "./memory-decisions.ts";

const typo = { typo: 1 } as never;
/** Adds the unknown option to valid ones. */
const plus = (options: object): never => ({ ...options, typo: 1 }) as never;
const run = async (): Promise<void> => {};
const clock = new VirtualClock();
const valid = { name: "shop", decisions: memoryDecisions(clock), participants: {} };
const tx = () => createTransactions(valid, { clock });
const saga = (step = { run }) => tx().saga("order", (steps) => steps.step("a", step));
const member = { id: "a", members: ["a", "b"], state: { vote: true } };
/** Never connects, because every call is rejected first. */
const pool = new pg.Pool();

it.each<[string, () => unknown]>([
  ["createTransactions", () => createTransactions(plus(valid))],
  ["createTransactions' dependencies", () => createTransactions(valid, typo)],
  ["run", () => tx().run(run, typo)],
  ["a step", () => saga(plus({ run, compensate: run }))],
  ["Saga.run", () => saga().run("1", undefined, typo)],
  ["resolveSaga", () => tx().resolveSaga({ saga: "order", id: "1" }, "retry", typo)],
  ["http", () => http("http://127.0.0.1:1", typo)],
  ["logDecisions", () => logDecisions("/data", typo)],
  ["postgresOutbox", () => postgresOutbox(pool, plus({ deliver: run }))],
  ["postgresOutbox with batches", () => postgresOutbox(pool, plus({ deliverBatch: run }))],
  ["postgresOutbox's dependencies", () => postgresOutbox(pool, { deliver: run }, typo)],
  ["ThreePhaseCommit", () => new ThreePhaseCommit(plus(member))],
])("%s rejects an unknown option and lists the valid ones", async (_, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option "[\w.[\]]*typo"; valid options: \w/),
  });
});
