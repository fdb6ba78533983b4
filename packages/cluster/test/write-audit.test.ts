import { KvError } from "@quorate/kv";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { WriteAudit } from "../src/gateway/administration/write-audit.ts";

/** Creates an audit. By default, every order exists. */
function audit(exists: (location: string) => Promise<boolean> = async () => true) {
  const clock = new VirtualClock();
  const reported: string[] = [];
  const events = { add: (level: string, text: string) => void reported.push(`${level}: ${text}`) };
  return {
    clock,
    reported,
    audit: new WriteAudit({ name: "orders", exists }, events as never, clock),
  };
}

it("reads back the orders acknowledged from 5 s before a failure to 3 s after it", async () => {
  const read: string[] = [];
  const { clock, reported, audit: own } = audit(async (at) => read.push(at) > 0);
  own.acknowledged("too early");
  await clock.advance(6_000);
  own.acknowledged("before");
  const running = own.run();
  await clock.advance(2_000);
  own.acknowledged("after");
  await clock.advance(1_000);
  own.acknowledged("too late");
  await running;
  expect(read).toEqual(["before", "after"]);
  expect(reported).toEqual([
    "info: none of the 2 orders acknowledged around the failure is missing",
  ]);
});

it("reports how many are missing", async () => {
  const { clock, reported, audit: own } = audit(async (at) => at !== "o2");
  for (const id of ["o1", "o2", "o3"]) own.acknowledged(id);
  const running = own.run();
  await clock.advance(3_000);
  await running;
  expect(reported).toEqual(["error: 1 of 3 acknowledged orders are missing"]);
});

it("retries while there is no majority to read from", async () => {
  let isDown = true;
  const {
    clock,
    reported,
    audit: own,
  } = audit(async () => {
    if (isDown) throw new KvError("unavailable", "no leader");
    return true;
  });
  own.acknowledged("o1");
  const running = own.run();
  await clock.advance(30_000);
  expect(reported).toEqual([]);
  isDown = false;
  await clock.advance(3_000);
  await running;
  expect(reported).toEqual([
    "info: none of the 1 orders acknowledged around the failure is missing",
  ]);
});

it("reads back more orders than it has readers, while further ones are acknowledged", async () => {
  const {
    clock,
    reported,
    audit: own,
  } = audit(async (at) => {
    own.acknowledged("later");
    return at !== "o39";
  });
  for (let at = 0; at < 40; at++) own.acknowledged(`o${at}`);
  await Promise.all([own.run(), clock.advance(3_000)]);
  expect(reported).toEqual(["error: 1 of 40 acknowledged orders are missing"]);
});
