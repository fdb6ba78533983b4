import type { Clock } from "@quorate/runtime";
import type { Decisions } from "../src/index.ts";

/** Returns a decision store in memory, which coordinators in one process can share. */
export function memoryDecisions(clock: Clock): Decisions {
  const all = new Map<string, { readonly decision: string; readonly atMs: number }>();
  const find = (keys: readonly string[]): string | undefined =>
    keys.map((key) => all.get(key)?.decision).find((decision) => decision !== undefined);
  const list = (prefix: string) =>
    [...all]
      .filter(([key]) => key.startsWith(prefix))
      .map(([key, { atMs }]) => ({ key, ageMs: clock.now() - atMs }));
  const prune = async (prefix: string, olderThanMs: number, except: readonly string[]) => {
    for (const { key, ageMs } of list(prefix)) {
      if (ageMs > olderThanMs && !except.some((each) => key.startsWith(each))) all.delete(key);
    }
  };
  return {
    start: async () => {},
    decide: async (keys, decision) => {
      const found = find(keys);
      if (found !== undefined) return found;
      for (const key of keys) all.set(key, { decision, atMs: clock.now() });
      return decision;
    },
    find: async (keys) => find(keys),
    commitWith: () => undefined,
    list: async (prefix) => list(prefix),
    remove: async (key) => void all.delete(key),
    forget: (prefix, olderThanMs) => prune(prefix, olderThanMs, []),
    prune,
  };
}
