import { VirtualClock } from "@quorate/runtime/testing";
import { expect, test } from "vitest";
import { FrozenState } from "../src/replicate/state/frozen-state.ts";
import { copyInSlices } from "../src/replicate/state/in-slices.ts";
import { applyAction } from "./plain-calls.ts";

test("a copy in slices has none of the changes that are made between them", async () => {
  const clock = new VirtualClock();
  const accounts = Array.from({ length: 30 }, () => ({ note: "x".repeat(100_000), balance: 0 }));
  const frozen = new FrozenState();
  const original = structuredClone(accounts);
  const pay = (view) => view.forEach((account) => account.balance++);
  clock.setTimer(0, () =>
    applyAction(accounts, pay, { onTouch: (object) => frozen.preserve(object) }),
  );

  const copy = await clock.until(copyInSlices(clock, accounts, frozen));

  expect(accounts.at(-1)!.balance).toBe(1);
  expect(copy).toEqual(original);
});
