import { seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { timedJob } from "../src/core/job-state.ts";
import { keyOf } from "../src/core/state.ts";
import { WaitingJobs } from "../src/jobs/waiting-jobs.ts";

it("rescheduling does not grow the leader's index, and loses no job that still waits", async () => {
  const clock = new VirtualClock();
  const cancelled = new Set<number>();
  const env = { clock, random: seededRandom("waiting") };
  const waiting = new WaitingJobs(env, ({ offset }) => !cancelled.has(offset));
  const kept: number[] = [];
  for (let offset = 0; offset < 50_000; offset++) {
    const delayMs = 1_000 + ((offset * 7) % 500);
    const state = timedJob(0, clock.wallTime() + delayMs, delayMs);
    waiting.add({ key: keyOf(1, 0), offset, state });
    if (offset % 50 === 0) kept.push(offset);
    else cancelled.add(offset);
  }
  await clock.advance(2_000);
  const due: number[] = [];
  for (let job; (job = waiting.takeDue());) due.push(job.offset);
  expect(due.filter((offset) => !cancelled.has(offset))).toEqual(kept);
  expect(due.length).toBeLessThanOrEqual(2 * kept.length);
});

it("yields more due jobs than it sorts at a time, each once, while others become due", async () => {
  const clock = new VirtualClock();
  const waiting = new WaitingJobs({ clock, random: seededRandom("waiting") }, () => true);
  const state = timedJob(0, clock.wallTime() + 1, 1);
  let added = 0;
  const add = () => waiting.add({ key: keyOf(1, 0), offset: added++, state });
  for (let count = 0; count < 21_000; count++) add();
  await clock.advance(1);
  const due: number[] = [];
  for (let job; (job = waiting.takeDue());) if (due.push(job.offset) % 100 === 0) add();
  expect([due.length, due.every((offset, at) => offset === at)]).toEqual([added, true]);
});
