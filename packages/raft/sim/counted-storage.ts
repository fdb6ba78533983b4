import type { RaftStorage } from "../src/index.ts";

/** Wraps a storage to count log truncations and resets. */
export function counted(
  storage: RaftStorage,
  cover: (name: "truncations" | "log resets") => void,
): RaftStorage {
  let lastIndex = 0;
  return {
    snapshots: storage.snapshots,
    ...(storage.storageIds && { storageIds: storage.storageIds }),
    load: async () => {
      const recovered = await storage.load();
      lastIndex = recovered.log.last.index;
      return recovered;
    },
    persist: (write) => {
      const { resetTo, firstIndex, entries } = write;
      if (resetTo) {
        cover("log resets");
        lastIndex = resetTo.index;
      }
      if (entries.length > 0) {
        if (firstIndex <= lastIndex) cover("truncations");
        lastIndex = firstIndex + entries.length - 1;
      }
      return storage.persist(write);
    },
    bytesOf: (write) => storage.bytesOf?.(write) ?? 0,
    read: (first, last) => storage.read!(first, last),
    compact: (base) => storage.compact(base),
    close: () => storage.close(),
  };
}
