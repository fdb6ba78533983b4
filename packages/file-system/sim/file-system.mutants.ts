import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "file-system",
  maxSeeds: 150,
  mutants: [
    {
      bug: "a block is acknowledged before it is on the disk",
      firstSeed: 14,
      file: "packages/file-system/src/node/block-files.ts",
      original: "syncs ? file.sync() : undefined",
      planted: "undefined",
    },
    {
      bug: "a reader believes what a node sends",
      firstSeed: 45,
      file: "packages/file-system/src/chunks.ts",
      original: "if (!isSound) return packet.subarray(0, at);",
      planted: "",
    },
    {
      bug: "a writer that was given up still publishes",
      firstSeed: 16,
      file: "packages/file-system/src/upload.ts",
      original: "[...compares, uploads.has(this.#id)]",
      planted: "compares",
    },
    {
      bug: "a node removes what is being written",
      file: "packages/file-system/src/node/repairer.ts",
      original: ", store.uploads.lacks(uploadOf(id))",
      planted: "",
    },
    {
      bug: "a change compares only the ends of its paths",
      file: "packages/file-system/src/names.ts",
      original: "(each) => each.compares)",
      planted: "(each) => each.compares.slice(-1))",
    },
    {
      bug: "the block in which a file is cut is freed",
      file: "packages/file-system/src/core/entries.ts",
      original: "Math.ceil(stays / piece.blockBytes)",
      planted: "Math.floor(stays / piece.blockBytes)",
    },
    {
      bug: "a repair does not compare the record",
      file: "packages/file-system/src/node/repairer.ts",
      original: "store.commit(compares, ",
      planted: "store.commit([], ",
    },
  ],
};

export default mutants;
