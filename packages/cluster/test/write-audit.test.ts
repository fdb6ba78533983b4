import { KvError } from "@quorate/kv";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { WriteAudit } from "../src/gateway/administration/write-audit.ts";

/** An audit of orders that are there, or what `isThere` says. */
function audit(isThere: (location: string) => Promise<boolean> = async () => true) {
  const clock = new VirtualClock();
  const told: string[] = [];
  const events = { add: (level: string, text: string) => void told.push(`${level}: ${text}`) };
  return {
    clock,
    told,
    audit: new WriteAudit({ name: "orders", isThere }, events as never, clock),
  };
}

it("reads back the orders acknowledged from 5 s before a failure to 3 s after it", async () => {
  const read: string[] = [];
  const { clock, told, audit: own } = audit(async (at) => read.push(at) > 0);
  own.acknowledged("too early");
  await clock.advance(6_000);
  own.acknowledged("before");
  const looking = own.look();
  await clock.advance(2_000);
  own.acknowledged("after");
  await clock.advance(1_000);
  own.acknowledged("too late");
  await looking;
  expect(read).toEqual(["before", "after"]);
  expect(told).toEqual(["info: none of the 2 orders acknowledged around it is missing"]);
});

it("says how many are missing", async () => {
  const { clock, told, audit: own } = audit(async (at) => at !== "o2");
  for (const id of ["o1", "o2", "o3"]) own.acknowledged(id);
  const looking = own.look();
  await clock.advance(3_000);
  await looking;
  expect(told).toEqual(["error: of 3 acknowledged orders 1 are missing"]);
});

it("tries again while there is no majority to read from", async () => {
  let isDown = true;
  const {
    clock,
    told,
    audit: own,
  } = audit(async () => {
    if (isDown) throw new KvError("unavailable", "no leader");
    return true;
  });
  own.acknowledged("o1");
  const looking = own.look();
  await clock.advance(30_000);
  expect(told).toEqual([]);
  isDown = false;
  await clock.advance(3_000);
  await looking;
  expect(told).toEqual(["info: none of the 1 orders acknowledged around it is missing"]);
});
