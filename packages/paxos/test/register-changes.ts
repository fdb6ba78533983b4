import { committed, SimulatedRegister, times } from "./simulated-register.ts";

const PATIENT = { timeoutMs: 500_000 };
export const NEW_MEMBERS = ["n4", "n5"];
export const SMALL_PAGES = { maxMessageBytes: 10_000, options: { maxValueBytes: 1_000 } };

export function fill(register: SimulatedRegister, keys: number, bytes: number): Promise<string[]> {
  const node = register.node("n1");
  return times(keys, (at) => committed(node.set(`k${at}`, new Uint8Array(bytes), PATIENT)));
}

export function versionsOf(
  register: SimulatedRegister,
  keys: number,
): Promise<(string | undefined)[]> {
  const node = register.node("n4");
  return times(keys, async (at) => (await committed(node.get(`k${at}`, PATIENT)))?.version);
}

/** Writes until `work` has finished. The first writer rewrites one key, and a second adds keys. */
export async function underWrites(
  register: SimulatedRegister,
  work: Promise<unknown>,
  count = 2,
): Promise<void> {
  const finished = new AbortController();
  const writers = times(count, async (writer) => {
    for (let at = 0; !finished.signal.aborted; at++) {
      await register.node("n2").set(writer === 0 ? "busy" : `new${at}`, Uint8Array.of(at));
    }
  });
  await work.finally(() => finished.abort());
  await writers;
}
