import type { Decisions } from "@quorate/transactions";

/** A decision store in which the first write to a key wins. It never prunes. */
export function memoryDecisions(): Decisions {
  const stored = new Map<string, string>();
  const find = (keys: readonly string[]): string | undefined =>
    keys.map((key) => stored.get(key)).find((decision) => decision !== undefined);
  return {
    start: async () => {},
    async decide(keys, decision) {
      const earlier = find(keys);
      if (earlier === undefined) for (const key of keys) stored.set(key, decision);
      return earlier ?? decision;
    },
    find: async (keys) => find(keys),
    commitWith: () => undefined,
    list: async (prefix) =>
      [...stored.keys()].filter((key) => key.startsWith(prefix)).map((key) => ({ key, ageMs: 0 })),
    remove: async (key) => void stored.delete(key),
    forget: async () => {},
  };
}
