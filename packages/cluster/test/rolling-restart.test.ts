import { startLocalKv } from "@quorate/kv/local";
import { pause } from "@quorate/runtime";
import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import {
  CUT_STOPS,
  EXTENDED_STOPS,
  RESTART_REQUESTS,
  STOP_TIMEOUTS,
  STOPPED,
} from "../src/app/restart-requests.ts";
import { restartInTurn } from "../src/app/rolling-restart.ts";

const WAIT_MS = 5_000;
/** An instance polls for requests, so the gateway already waits when it finds one. */
const POLL_INTERVAL_MS = 1_000;

interface Stop {
  /** The time from finding the request until the next process is ready. */
  readonly takesMs: number;
  readonly stopTimeoutMs?: number;
  readonly extendedMs?: number;
  readonly isCut?: boolean;
  readonly isKilled?: boolean;
}

/** Restarts the instances w1, w2 and so on, which stop as given. Returns the outcome as text. */
async function restart(stops: readonly Stop[]): Promise<string> {
  const clock = new VirtualClock();
  const local = await startLocalKv({}, { clock });
  const coordination = await local.client();
  const stopping = new AbortController();
  const { signal } = stopping;
  const ids = stops.map((_, at) => `w${at + 1}`);
  const states = new Map(ids.map((id) => [id, { isReady: true, restarts: 0 }]));
  const runInstance = async (id: string, stop: Stop) => {
    const { takesMs, stopTimeoutMs, extendedMs, isCut, isKilled } = stop;
    let request;
    while (!request) {
      await pause(clock, POLL_INTERVAL_MS, [signal]);
      if (signal.aborted) return;
      request = await coordination.get(RESTART_REQUESTS + id);
    }
    const { lease } = request;
    states.set(id, { isReady: false, restarts: 0 });
    if (stopTimeoutMs) await coordination.put(STOP_TIMEOUTS + id, String(stopTimeoutMs), { lease });
    if (extendedMs) await coordination.put(EXTENDED_STOPS + id, String(extendedMs), { lease });
    await pause(clock, takesMs, [signal]);
    if (isCut) await coordination.put(CUT_STOPS + id, `${id} was cut`, { lease });
    else if (!isKilled) await coordination.put(RESTART_REQUESTS + id + STOPPED, "", { lease });
    states.set(id, { isReady: true, restarts: 1 });
    await coordination.delete(RESTART_REQUESTS + id);
  };
  const instances = stops.map((stop, at) => runInstance(ids[at]!, stop));
  const target = { name: "w", isService: false, ids, stateOf: (id: string) => states.get(id)! };
  const warnings: string[] = [];
  const options = {
    waitMs: WAIT_MS,
    allowDowntime: false,
    signal,
    warn: (text) => warnings.push(text),
  };
  const outcome = restartInTurn(coordination, target, options, clock)
    .then((order) => [`restarted ${order.join(", ")}`, ...warnings].join("; warning: "))
    .catch((error: Error) => error.message)
    .then(async (text) => {
      stopping.abort();
      await Promise.all(instances);
      await local.stop();
      return text;
    });
  await clock.advance(120_000);
  return outcome;
}

const slow = { takesMs: 20_000, stopTimeoutMs: 20_000 };

it.each<[string, Stop[], RegExp]>([
  ["waits for each declared stopTimeoutMs", [slow, slow], /^restarted w1, w2$/],
  [
    "gives up after its own limit plus the declared one",
    [{ ...slow, takesMs: 30_000 }, slow],
    /w1 did not come back in 25 s.*restarted: none/,
  ],
  [
    "does not apply the stopTimeoutMs of one instance to the next",
    [slow, { takesMs: 10_000 }],
    /w2 did not come back in 5 s.*restarted: w1/,
  ],
  [
    "continues after a stop that was cut, and reports it",
    [{ ...slow, isCut: true }, slow],
    /^restarted w1, w2, but w1 was cut$/,
  ],
  [
    "succeeds with a warning if the default limit cuts a stop",
    [{ takesMs: 2_000, isCut: true }, slow],
    /^restarted w1, w2; warning: w1 was cut$/,
  ],
  [
    "waits for a default limit that job workers have extended, and only warns if it cuts the stop",
    [{ takesMs: 20_000, extendedMs: 20_000, isCut: true }, slow],
    /^restarted w1, w2; warning: w1 was cut$/,
  ],
  [
    "warns of an instance that was killed during its stop",
    [slow, { takesMs: 2_000, isKilled: true }],
    /^restarted w1, w2; warning: w2 did not report the end of its stop: the watchdog/,
  ],
])("a rolling restart %s", async (_, stops, expected) => {
  expect(await restart(stops)).toMatch(expected);
});
