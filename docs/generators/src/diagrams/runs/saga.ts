import assert from "node:assert/strict";
import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { createTransactions } from "@quorate/transactions";
import { memoryDecisions } from "../memory-decisions.ts";
import { Sequence } from "../sequence.ts";

export async function sagaCompensation(): Promise<string> {
  const sequence = new Sequence(["saga", "hotel", "flight", "card"]);
  const compensated: string[] = [];
  const step = (service: string, action: string, compensation: string, failure?: string) => ({
    async run() {
      sequence.message("saga", service, action);
      if (failure === undefined) return;
      sequence.note(service, failure, "red");
      throw new Error(failure);
    },
    async compensate() {
      sequence.message("saga", service, compensation);
      compensated.push(service);
    },
  });

  const clock = new VirtualClock();
  const options = { name: "travel", decisions: memoryDecisions(), participants: {} };
  const tx = createTransactions(options, { clock, random: seededRandom(1) });
  const trip = tx.saga("trip", (steps) =>
    steps
      .step("hotel", step("hotel", "book room", "cancel room"))
      .step("flight", step("flight", "book seat", "cancel seat"))
      .step("card", step("card", "charge", "refund, if charged", "declined")),
  );
  await clock.until(tx.start());
  const outcome = await clock.until(trip.run("t1", undefined));
  await clock.until(tx.stop());
  assert.equal(outcome.kind, "undone");
  assert.deepEqual(compensated, ["card", "flight", "hotel"]);
  sequence.note("saga", outcome.kind);
  return sequence.draw("A saga compensates its steps in reverse order");
}
