import { Backoff, type Clock, pause, type Random, seededRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";

// In production, pass systemClock and systemRandom.
async function retry(work: () => boolean, clock: Clock, random: Random) {
  const startedAt = clock.now();
  const backoff = new Backoff({ minBackoffMs: 1_000, maxBackoffMs: 30_000 }, random);
  while (!work()) await pause(clock, backoff.next());
  return Math.round(clock.now() - startedAt);
}

let calls = 0;
const clock = new VirtualClock();
const finished = retry(() => ++calls === 5, clock, seededRandom("this test"));
await clock.advance(60_000); // one virtual minute
console.log(`succeeded after ${await finished} ms`); // succeeded after 7695 ms
