import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/encryption/src";

const mutants: MutantsOfTarget = {
  target: "encryption",
  maxSeeds: 300,
  mutants: [
    {
      bug: "the sync mark is ignored: a corrupt last write passes as torn",
      file: `${SRC}/recovery.ts`,
      original: "let durable = mark?.durable ?? 0;",
      planted: "let durable = 0;",
    },
    {
      bug: "the sync mark is written before the sync: a torn write passes as corruption",
      file: `${SRC}/encrypted-file.ts`,
      original: `    await this.#syncFile();
    await this.#enqueue(() => this.#markDurable(mark));`,
      planted: `    await this.#enqueue(() => this.#markDurable(mark));
    await this.#syncFile();`,
    },
    {
      bug: "a sync leaves a stale sync mark after a torn frame was the only proof",
      file: `${SRC}/encrypted-file.ts`,
      original: " && !this.#isMarkBehind()",
      planted: "",
    },
    {
      bug: "opening a file truncates its torn tail",
      file: `${SRC}/recovery.ts`,
      original: "  return { keys, index, durable, syncMarkBytes, storedBytes };",
      planted: `  await file.truncate(end);
  return { keys, index, durable, syncMarkBytes, storedBytes };`,
    },
    {
      bug: "the repair truncates intact frames that were not synced yet",
      file: `${SRC}/encrypted-file.ts`,
      original: "await this.#file.truncate(index.end + 1);",
      planted: "await this.#file.truncate(durable);",
    },
    {
      bug: "a torn tail is not truncated: stale frames reappear after new ones",
      file: `${SRC}/encrypted-file.ts`,
      original: "if (storedBytes > index.end) {",
      planted: "if (false) {",
    },
    {
      bug: "a killed repair looks complete: stale frames reappear after new ones",
      file: `${SRC}/encrypted-file.ts`,
      original:
        "await this.#file.truncate(index.end + 1);\n      await this.#syncFile();\n      await this.#file.truncate(index.end);",
      planted: "await this.#file.truncate(index.end);\n      await this.#syncFile();",
    },
    {
      bug: "a durable write does not sync the frames before it",
      file: `${SRC}/encrypted-file.ts`,
      original: "if (durable === index.end && bytes.length",
      planted: "if (bytes.length",
    },
    {
      bug: "a rotation leaves the old key in one slot",
      file: `${SRC}/key-rotation.ts`,
      original: "for (const index of order) {",
      planted: "for (const index of order.slice(0, 1)) {",
    },
    {
      bug: "a rotation overwrites the second slot before the first is durable",
      file: `${SRC}/key-rotation.ts`,
      original: "index * SLOT_BYTES);\n    await file.sync();",
      planted: "index * SLOT_BYTES);\n    if (index === order[1]) await file.sync();",
    },
    {
      bug: "a rotation adds no data key: an old header opens later writes",
      file: `${SRC}/key-rotation.ts`,
      original: "seal([...all, added])",
      planted: "seal(all)",
    },
    {
      bug: "an open file continues with its old data key",
      file: `${SRC}/encrypted-file-system.ts`,
      original: "await open.useKeys(keys);",
      planted: "void keys;",
    },
    {
      bug: "a full slot drops data keys that frames still use",
      file: `${SRC}/key-rotation.ts`,
      original: "keyNumbers.has(number) || ",
      planted: "",
    },
    {
      bug: "encrypt() replaces the plaintext with a copy that is not durable",
      file: `${SRC}/encrypted-file-system.ts`,
      original: "  await to.sync();\n",
      planted: "",
    },
    {
      bug: "encrypt() removes the source instead of the leftover draft",
      file: `${SRC}/encrypted-file-system.ts`,
      original: "this.#disk.remove(draft)",
      planted: "this.#disk.remove(path)",
    },
  ],
};

export default mutants;
