import { Backoff, pause, seededRandom, systemClock, systemRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";

/** Calls `work` until it succeeds, and returns the elapsed time. */
async function retry(work, { clock = systemClock, random = systemRandom } = {}) {
  const startedAt = clock.now();
  const backoff = new Backoff({ minBackoffMs: 1_000, maxBackoffMs: 30_000 }, random);
  while (!work()) await pause(clock, backoff.next());
  return Math.round(clock.now() - startedAt);
}

let calls = 0;
const clock = new VirtualClock();
const finished = retry(() => ++calls === 5, { clock, random: seededRandom("this test") });
await clock.advance(60_000); // one virtual minute
console.log(`succeeded after ${await finished} ms`);
