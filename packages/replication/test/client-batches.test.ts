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
function clientOf(nodes) {
  const clock = new VirtualClock();
  const sizes = [];
  const request = async (node, _protocol, bytes) => {
    const message = decodeValue(bytes);
    sizes.push(message.calls.length);
    return encode(await nodes[node](message, clock));
  };
  const members = { addresses: Object.keys(nodes), view: {}, transport: { request } };
  const link = new NodeLink(members, clock, seededRandom(1), new AbortController().signal);
  const calls = new ClientCalls({ caller: "client/1", timeoutMs: 1_000, link, clock });
  const echoAll = () => clock.until(Promise.all(NUMBERS.map((n) => calls.call("echo", [n]))));
  return { clock, calls, sizes, echoAll };
}

const retry = (mayBeApplied) => ({ kind: "retry", problem: { code: "unavailable" }, mayBeApplied });

function current({ calls }) {
  const encoder = new ResultEncoder();
  const results = encoder.finish(calls.map(([, [n]]) => ({ value: encoder.encode(n) })));
  return { kind: "joined-results", results, takesManyCalls: true };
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

test("each call times out at its own deadline", async () => {
  const { clock, calls } = clientOf({ node: () => new Promise(() => {}) });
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
