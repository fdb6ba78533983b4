import { pause, seededRandom, systemClock, systemRandom } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";

/** Calls `work` until it succeeds, with longer and longer random pauses. */
async function retry(work, { clock = systemClock, random = systemRandom } = {}) {
  const startedAt = clock.now();
  for (let longestMs = 1_000; !work(); longestMs *= 2) {
    await pause(clock, longestMs * random.next(), []);
  }
  return Math.round(clock.now() - startedAt);
}

let calls = 0;
const clock = new VirtualClock();
const finished = retry(() => ++calls === 5, { clock, random: seededRandom("this test") });
await clock.advance(60_000); // a minute that takes no time
console.log(`succeeded after ${await finished} ms`);
