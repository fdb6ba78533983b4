// An interruption skips `finally` blocks and can come at any instruction, which no simulation shows.
import { systemClock, systemRandom } from "@quorate/runtime";
import { expect, test } from "vitest";
import { toProgram } from "../src/replicate/definition/definition.ts";
import { encodeEntry } from "../src/replicate/entries/entry.ts";
import { Replica } from "../src/replicate/replica/replica.ts";
import { runRound } from "../src/replicate/rounds/run-round.ts";
import { SlowCalls } from "../src/replicate/rounds/slow-calls.ts";
import { Submission } from "../src/replicate/rounds/submission.ts";
import { Watchdog } from "../src/replicate/rounds/watchdog.ts";
import { requireOutsideAction } from "../src/replicate/state/run-action.ts";
import { encodeValue } from "../src/replicate/state/state-codec.ts";

const ROUNDS = Number(process.env["QUORATE_INTERRUPTIONS"] ?? 100);

function churn(state, n) {
  const { list, bytes } = state;
  list.splice(n % 50, 3, ...list.slice(0, n % 7));
  list.push({ n });
  list.reverse();
  bytes.fill(n);
  state.date.setTime(n);
  state.map.set(n % 9, [n]);
  for (let at = 0; at < 20; at++) this.schedule(`${(n * 7 + at) % 60}`, (n * at) % 97, "churn");
  if (n % 3 === 0) throw new Error("planned");
}

test("a round that is interrupted at any point leaves the state and the timers as they were", () => {
  const list = Array.from({ length: 300 }, (_, at) => at);
  const state = { list, bytes: new Uint8Array(9), date: new Date(0), map: new Map() };
  const program = toProgram({ state, actions: { churn } });
  const replica = new Replica(program, "me");
  const apply = (entry) =>
    replica.apply([{ index: replica.index + 1, command: encodeEntry(entry) }]);
  const clock = { now: () => 0 };
  let sequence = 0;
  const submit = (count) => {
    const header = {
      kind: "batch",
      caller: "client/",
      sequence: ++sequence,
      version: 1,
      timeMs: 0,
    };
    const calls = Array.from({ length: count }, (_, at) => ["churn", [sequence + at]]);
    return [new Submission({ ...header, calls }, { isRepeat: true })];
  };
  apply({ kind: "begin", id: "t" });
  apply({ kind: "part", id: "t", part: 0, frame: 0, bytes: encodeValue(state) });
  apply({ kind: "install", id: "t", parts: 1, version: 1, declared: [] });
  apply(runRound(program, replica, submit(5), clock).round);
  const contents = () => ({ state: replica.state, due: replica.timers.due(Infinity, 99) });
  const before = Buffer.from(encodeValue(contents()));

  const real = new Watchdog({ actionTimeoutMs: 1, clock: systemClock, random: systemRandom });
  const runWithin = (_, work) =>
    real.run(1 + (sequence % 4), () => {
      for (;;) work();
    });
  const watchdog = new Watchdog({ actionTimeoutMs: 1, clock, runWithin });
  const log = { machine: replica, status: () => ({ nodeId: "me" }) };
  const slowCalls = new SlowCalls({ log, clock, watchdog, peers: { poll() {} } });
  for (let count = 0; count < ROUNDS; count++) {
    const { round } = slowCalls.run(submit(30), (submissions, watch) =>
      runRound(program, replica, submissions, clock, { watch }),
    );
    expect(round.batches).toEqual([]);
    expect(before.equals(encodeValue(contents()))).toBe(true);
    requireOutsideAction("next");
  }
});
