import { pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, test } from "vitest";
import { toProgram } from "../src/replicate/definition/definition.ts";
import { EntryWriter } from "../src/replicate/rounds/entry-writer.ts";
import { encodeEntry } from "../src/replicate/entries/entry.ts";
import { Replica } from "../src/replicate/replica/replica.ts";
import { Runner } from "../src/replicate/rounds/runner.ts";
import { encodeValue } from "../src/replicate/state/state-codec.ts";
import { Submission } from "../src/replicate/rounds/submission.ts";
import { Waiters } from "../src/waiters.ts";

const MAX_COMMAND_BYTES = 4_096;

/** One replica, on a log whose proposals end with the given outcomes, and are committed after those. */
function createRunner(outcomes = [], commitMs = 0) {
  const clock = new VirtualClock();
  const program = toProgram({
    state: {},
    actions: { store: (state, length) => void (state.bytes = new Uint8Array(length)) },
  });
  const machine = new Replica(program, "me");
  const apply = (command) => machine.apply([{ index: machine.index + 1, command }]);
  apply(encodeEntry({ kind: "begin", id: "t" }));
  apply(encodeEntry({ kind: "part", id: "t", part: 0, frame: 0, bytes: encodeValue({}) }));
  apply(encodeEntry({ kind: "install", id: "t", parts: 1, version: 1, declared: [] }));
  const propose = async (command) => {
    if (command.length > MAX_COMMAND_BYTES) return { kind: "rejected", reason: "too-large" };
    if (outcomes.length > 0) return { kind: outcomes.shift() };
    if (commitMs > 0) await pause(clock, commitMs);
    apply(command);
    return { kind: "committed", index: machine.index };
  };
  const waiters = new Waiters(clock);
  const stop = (error) => expect.unreachable(error.message);
  const parts = {
    program,
    clock,
    caller: "me",
    quota: { allowance() {} },
    timeoutMs: 10_000,
    maxCommandBytes: MAX_COMMAND_BYTES,
    log: { machine, propose, status: () => ({ nodeId: "me", leader: "me" }) },
    slowCalls: { run: (submissions, runRound) => runRound(submissions), takeRequest() {} },
    readiness: {
      isReady: true,
      until: (...given) => waiters.until(...given),
      notify: () => waiters.notify(),
      stop,
    },
  };
  const runner = new Runner({ ...parts, writer: new EntryWriter(parts) });
  let sequence = 0;
  const store = (length, timeoutMs = 10_000) => {
    const header = { caller: "other", sequence: ++sequence, version: 1, timeMs: 0 };
    const submission = new Submission({ kind: "batch", ...header, calls: [["store", [length]]] });
    return clock.until(runner.run(submission, { timeoutMs, mayBeSlow: false }));
  };
  /** Resolves to the time at which the batch is applied. */
  const send = async (caller, count) => {
    const calls = Array.from({ length: count }, () => ["store", [1]]);
    const batch = { kind: "batch", caller, sequence: ++sequence, version: 1, timeMs: 0, calls };
    await runner.run(new Submission(batch), { timeoutMs: 10_000, mayBeSlow: false });
    return clock.now();
  };
  return { machine, store, send, clock };
}

test("a round of any size is applied whole", async () => {
  const { machine, store } = createRunner();
  for (let length = 3_000; length < 4 * MAX_COMMAND_BYTES; length += 97)
    expect([await store(length), machine.state.bytes.length]).toEqual(["applied", length]);
});

test.each([
  [["rejected", "rejected", "rejected"], "refused"],
  [["unknown", "rejected", "rejected"], "unknown"],
  [["rejected", "unknown", "rejected"], "unknown"],
  [["rejected", "rejected", "unknown"], "unknown"],
  [["unknown", "rejected"], "applied"],
])("after the proposals %j, a batch is %s", async (outcomes, expected) => {
  expect(await createRunner([...outcomes]).store(1)).toBe(expected);
});

test("a batch whose time ends between two proposals is unknown", async () => {
  expect(await createRunner(["unknown"]).store(1, 5)).toBe("unknown");
});

test.each([
  ["waits for the next batch of a busy node", "node", 8, 1, [9, 9]],
  ["waits for no longer than the last round took", "node", 8, 100, [12, 108]],
  ["does not wait for a node with few calls", "node", 7, 1, [8, 12]],
  ["does not wait for a client", "client/1", 8, 1, [8, 12]],
])("a round %s", async (_, caller, count, gapMs, appliedAtMs) => {
  const { send, clock } = createRunner([], 4);
  const again = send(caller, count)
    .then(() => pause(clock, gapMs))
    .then(() => send(caller, 1));
  expect(await clock.until(Promise.all([send("other", 1), again]))).toEqual(appliedAtMs);
});
