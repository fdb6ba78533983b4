import { VirtualClock } from "@quorate/runtime/testing";

const clock = new VirtualClock();
clock.setTimer(60_000, () => console.log(`fired at ${clock.now()} ms`));
await clock.advance(60_000);
