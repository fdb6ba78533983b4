import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, test } from "vitest";
import { ClientCalls } from "../src/replicate/client/client-calls.ts";
import { NodeLink } from "../src/replicate/client/node-link.ts";
import { encodeResult, ResultEncoder } from "../src/replicate/entries/sent-results.ts";
import { encode } from "../src/replicate/protocol/client-protocol.ts";
import { decodeValue } from "../src/replicate/state/state-codec.ts";

const NUMBERS = Array.from({ length: 1_000 }, (_, number) => number);

/** Each node is a function from a request to a reply. */
function clientOf(nodes, timeoutMs = 10_000) {
  const clock = new VirtualClock();
  const sizes = [];
  const request = async (node, _protocol, bytes) => {
    const message = decodeValue(bytes);
    sizes.push(message.calls.length);
    await pause(clock, 0);
    return encode(await nodes[node](message, clock));
  };
  const members = { addresses: Object.keys(nodes), view: {}, transport: { request } };
  const link = new NodeLink(members, clock, seededRandom(1), new AbortController().signal);
  const calls = new ClientCalls({ caller: "client/1", timeoutMs, link, clock });
  const echoAll = (...rest) =>
    clock.until(Promise.all(NUMBERS.map((n) => calls.call("echo", [n, ...rest]))));
  return { clock, calls, sizes, echoAll };
}

const retry = (mayBeApplied) => ({ kind: "retry", problem: { code: "unavailable" }, mayBeApplied });

function current({ calls }) {
  const encoder = new ResultEncoder();
  const results = encoder.finish(calls.map(([, [n]]) => ({ value: encoder.encode(n) })));
  return { kind: "joined-results", results, maxBatchBytes: 512 * 1024 };
}

function previous({ kind, calls }) {
  if (kind !== "calls") return retry(false);
  return { kind: "results", results: calls.map(([, [n]]) => encodeResult(false, n)) };
}

test.each([
  ["this release gets all waiting calls in one batch", current, [125, 875]],
  ["release 0.3.0 gets at most 125 calls in a batch", previous, Array(8).fill(125)],
])("a node of %s", async (_, node, expected) => {
  const { sizes, echoAll } = clientOf({ node });
  expect(await echoAll()).toEqual(NUMBERS);
  expect(sizes).toEqual(expected);
});

test.each([
  [1, [125, 509, 366]],
  [200, [125, 127, 127, 127, 127, 127, 127, 113]],
])("batches of 1 kB calls that take %i ms have the sizes %j", async (latencyMs, expected) => {
  const node = (request, clock) => pause(clock, latencyMs).then(() => current(request));
  const { sizes, echoAll } = clientOf({ node });
  await echoAll("x".repeat(498));
  expect(sizes).toEqual(expected);
});

test("a node with a lower limit than it has announced fails no call of a large batch", async () => {
  const tooLarge = { kind: "rejected", problem: { code: "too-large" } };
  const node = (request) => (request.calls.length > 125 ? tooLarge : current(request));
  expect(await clientOf({ node }).echoAll()).toEqual(NUMBERS);
});

test.each([true, false])(
  "a node of 0.3.0 completes a large batch whose reply was lost (applied: %s)",
  async (isApplied) => {
    const applied = new Map();
    const run = (request) => applied.getOrInsert(request.sequence, request.calls);
    const { echoAll } = clientOf({
      failing(request) {
        if (request.sequence === 1 || isApplied) run(request);
        return request.sequence === 1 ? current(request) : retry(true);
      },
      old(request) {
        const reply = previous({ ...request, calls: run(request) });
        return { ...reply, ran: reply.results.length };
      },
    });
    expect(await echoAll()).toEqual(NUMBERS);
    expect([...applied.values()].flat().map(([, [n]]) => n)).toEqual(NUMBERS);
  },
);

test("a batch that may be applied is applied once, although a later attempt is refused", async () => {
  const applied = new Map();
  const failures = [true, false];
  const { echoAll } = clientOf({
    node(request) {
      applied.getOrInsert(request.sequence, request.calls);
      return failures.length > 0 ? retry(failures.shift()) : current(request);
    },
  });
  expect(await echoAll()).toEqual(NUMBERS);
  expect([...applied.values()].flat().map(([, [n]]) => n)).toEqual(NUMBERS);
});

test.each([0, 50])("calls keep their order if a node runs only %i of a batch", async (count) => {
  const applied = [];
  const { echoAll } = clientOf({
    node({ sequence, calls }) {
      const ran = sequence === 1 ? calls.slice(0, count) : calls;
      applied.push(...ran.map(([, [n]]) => n));
      return ran.length > 0 ? current({ calls: ran }) : retry(false);
    },
  });
  expect(await echoAll()).toEqual(NUMBERS);
  expect(applied).toEqual(NUMBERS);
});

test("each call times out at its own deadline", async () => {
  const { clock, calls } = clientOf({ node: () => new Promise(() => {}) }, 1_000);
  const failures = [0, 300, 300, 2_000].map(async (startMs) => {
    await pause(clock, startMs);
    return calls.call("echo", [0]).catch(({ code }) => [code, clock.now()]);
  });
  expect(await clock.until(Promise.all(failures))).toEqual([
    ["outcome-unknown", 1_000],
    ["unavailable", 1_300],
    ["unavailable", 1_300],
    ["unavailable", 3_000],
  ]);
});
