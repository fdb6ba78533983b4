import type { BenchOptions, Sample } from "@quorate/bench";

const KEYS = 16_384;
const MAX_WINDOWS = 100;
const BUDGET_US = 500_000;

/** Creates distinct 16-byte keys as flat strings, like those that a parser returns. */
export function sixteenByteKeys(count: number, salt = ""): string[] {
  return Array.from({ length: count }, (_, index) => {
    const text = `${salt}${(index * 2_654_435_761) % 2 ** 32}`;
    return flat(text.padStart(16, "session:00000000"));
  });
}

/** Flattens a string. In V8, `+` and `padStart` return ropes, which are slower to read. */
export function flat(text: string): string {
  return Buffer.from(text, "latin1").toString("latin1");
}

const LOOKUP_KEYS = sixteenByteKeys(KEYS);

/**
 * Measures millions of calls per second of CPU time. It reports the fastest of up to 100 passes
 * over 16,384 keys, because slower passes reflect other load on the machine. A quick run makes
 * one pass.
 */
export function rate(
  { quick }: BenchOptions,
  call: (key: string) => unknown,
  keys: readonly string[] = LOOKUP_KEYS,
): Sample {
  let fastest = Infinity;
  let spent = 0;
  const windows = quick ? 1 : MAX_WINDOWS;
  for (let window = 0; window < windows && spent < BUDGET_US; window++) {
    const before = process.cpuUsage();
    for (let at = 0; at < keys.length; at++) sink = call(keys[at] as string);
    const { user, system } = process.cpuUsage(before);
    fastest = Math.min(fastest, user + system);
    spent += user + system;
  }
  return { value: keys.length / fastest };
}

/** Stores the last result, so that the compiler cannot eliminate the calls. */
export let sink: unknown;

/** Returns the CPU time in ms of the fastest of `times` calls. `setUp` runs before each call. */
export function fastestMs<T>(times: number, setUp: () => T, work: (subject: T) => void): Sample {
  let fastest = Infinity;
  for (let time = 0; time < times; time++) {
    const subject = setUp();
    const before = process.cpuUsage();
    work(subject);
    const { user, system } = process.cpuUsage(before);
    fastest = Math.min(fastest, (user + system) / 1_000);
  }
  return { value: fastest };
}
