import { describe, expect, it } from "vitest";
import { Inputs } from "../../../src/core/operators/inputs.ts";

/** Creates merged inputs, and records the control events that they emit. */
function inputsOf(count: number): { readonly inputs: Inputs; readonly events: string[] } {
  const events: string[] = [];
  const inputs = new Inputs(
    {
      watermark: (ms) => void events.push(`${ms}`),
      idle: () => void events.push("idle"),
      barrier: (id) => void events.push(`barrier ${id}`),
      end: () => void events.push("end"),
    },
    Array.from({ length: count }, () => () => {}),
  );
  return { inputs, events };
}

describe("the watermark of several inputs", () => {
  it("is not held back by an ended input, and stays finite while an idle one can resume", () => {
    const { inputs, events } = inputsOf(2);
    const [one, other] = inputs.channels;
    one?.watermark(10);
    other?.watermark(5);
    other?.idle();
    one?.watermark(Infinity);
    // The first input has ended, but that must not make later records of the second late.
    expect(events).not.toContain("Infinity");
    other?.watermark(20);
    other?.watermark(Infinity);
    expect(events.filter((what) => what !== "idle")).toEqual(["5", "10", "20", "Infinity"]);
  });

  it.each([-Infinity, 10])("waits after a restore for an input that was idle at %d", (idleAtMs) => {
    const before = inputsOf(2);
    before.inputs.channels[0]?.watermark(10);
    before.inputs.channels[1]?.watermark(idleAtMs);
    before.inputs.channels[1]?.idle();
    const { inputs, events } = inputsOf(2);
    const context = { subtask: 0, subtasks: 1, horizonMs: Infinity };
    inputs.restore([before.inputs.state], context);
    inputs.channels[0]?.watermark(50);
    expect(events).toEqual([]);
    inputs.channels[1]?.idle();
    expect(events).toEqual(["50"]);
  });

  it("becomes infinite again when the inputs end after a restore", () => {
    const before = inputsOf(2);
    for (const input of before.inputs.channels) input.watermark(Infinity);
    expect(before.events).toEqual(["Infinity"]);
    const { state } = before.inputs;
    for (const states of [[state], [state, state]]) {
      const after = inputsOf(2);
      after.inputs.restore(states, { subtask: 0, subtasks: 1, horizonMs: Infinity });
      for (const input of after.inputs.channels) input.watermark(Infinity);
      expect(after.events).toContain("Infinity");
    }
  });
});
