import assert from "node:assert/strict";
import { pause, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createMemoryNetwork, TransportError } from "@quorate/transport";
import { Sequence } from "../sequence.ts";

/** The time that the shop needs for each kind of request. */
const WORK_MS = { report: 80, price: 10, charge: 150 };
const TIMEOUT_MS = 100;

type Protocol = keyof typeof WORK_MS;

export async function transportRequests(): Promise<string> {
  const sequence = new Sequence(["till", "shop"]);
  const { completed, outcomes } = await run(sequence, ["report", "price"]);
  assert.deepEqual(completed, ["price", "report"]);
  assert.deepEqual(outcomes, ["report", "price"]);
  return sequence.draw("Two requests share one connection");
}

export async function transportTimeout(): Promise<string> {
  const sequence = new Sequence(["till", "shop"]);
  const { completed, outcomes } = await run(sequence, ["charge"]);
  assert.deepEqual(completed, ["charge"]);
  assert.deepEqual(outcomes, ["timeout"]);
  return sequence.draw("A request times out, and takes effect anyway");
}

/** Sends the requests concurrently. An outcome is the response, or the code of the error. */
async function run(
  sequence: Sequence,
  protocols: readonly Protocol[],
): Promise<{ readonly completed: readonly string[]; readonly outcomes: readonly string[] }> {
  const clock = new VirtualClock();
  const latencyMs = { min: 1, max: 1 };
  const network = createMemoryNetwork({ latencyMs }, { clock, random: seededRandom(1) });
  const [till, shop] = [network.transport("till"), network.transport("shop")];
  const completed: string[] = [];
  for (const protocol of protocols) {
    shop.onRequest(protocol, async (from, _request, signal) => {
      sequence.message(from, "shop", `request: ${protocol}`);
      signal.addEventListener("abort", () => sequence.message(from, "shop", "cancel"));
      await pause(clock, WORK_MS[protocol]);
      completed.push(protocol);
      sequence.note("shop", `${protocol} is done\nafter ${WORK_MS[protocol]} ms`, "green");
      return Buffer.from(protocol);
    });
  }
  await Promise.all([till.start(), shop.start()]);

  const outcomes = protocols.map(async (protocol) => {
    try {
      const response = await till.request("shop", protocol, Buffer.of(), { timeoutMs: TIMEOUT_MS });
      sequence.message("shop", "till", `response: ${protocol}`);
      return Buffer.from(response).toString();
    } catch (error) {
      assert(error instanceof TransportError);
      sequence.note("till", `rejects with ${error.code}\nafter ${TIMEOUT_MS} ms`, "red");
      return error.code;
    }
  });
  await clock.advance(1_000);
  await Promise.all([till.stop(), shop.stop()]);
  return { completed, outcomes: await Promise.all(outcomes) };
}
