import type { MutantsOfTarget } from "@quorate/sim";

const mutants: MutantsOfTarget = {
  target: "file-system",
  maxSeeds: 150,
  mutants: [
    {
      bug: "a block is acknowledged before it is synced",
      file: "packages/file-system/src/node/block-files.ts",
      original: "syncs ? file.sync() : undefined",
      planted: "undefined",
    },
    {
      bug: "a reader does not verify checksums",
      file: "packages/file-system/src/node-calls.ts",
      original: "intactPrefix(block, chunk, frames)",
      planted: "frames",
    },
    {
      bug: "an encrypted replica with corrupt key slots is never repaired",
      file: "packages/file-system/src/node/block-files.ts",
      original: '"not-found", "damaged"',
      planted: '"not-found"',
    },
    {
      bug: "an aborted upload is still published",
      file: "packages/file-system/src/upload.ts",
      original: "[...compares, uploads.exists(this.#id)]",
      planted: "compares",
    },
    {
      bug: "a writer discards an upload that is still in progress",
      file: "packages/file-system/src/upload.ts",
      original: "if (attempt > 0) await requireUpload(this.#store, this.#id);",
      planted: "await this.#store.commit([], this.#store.discard({ unused: [[this.#id, 0]] }));",
    },
    {
      bug: "a change compares only the last component of its paths",
      file: "packages/file-system/src/names.ts",
      original: "(each) => each.compares)",
      planted: "(each) => each.compares.slice(-1))",
    },
    {
      bug: "truncation frees the block that contains the new end",
      file: "packages/file-system/src/core/entries.ts",
      original: "Math.ceil(remaining / piece.blockBytes)",
      planted: "Math.floor(remaining / piece.blockBytes)",
    },
    {
      bug: "trash is freed without a grace period",
      file: "packages/file-system/src/node/collector.ts",
      original: "await this.#dueRevision()",
      planted: "Infinity",
    },
    {
      bug: "a tombstone deletes every block of its upload",
      file: "packages/file-system/src/node/reclaimer.ts",
      original: ".filter((block) => block >= from)",
      planted: "",
    },
    {
      bug: "a replica is deleted because its block has no record",
      file: "packages/file-system/src/node/reclaimer.ts",
      original: "this.orphans.add(block);",
      planted: "await this.#remove(block);",
    },
    {
      bug: "a purge deletes replicas that are not orphans",
      file: "packages/file-system/src/node/reclaimer.ts",
      original: "for (const block of this.orphans) {",
      planted: "for (const block of this.#files.blocks()) { await this.#remove(block);",
    },
    {
      bug: "a replica is deleted because its block's record does not list it",
      file: "packages/file-system/src/node/repairer.ts",
      original: "await this.#redundantAmong(id, block, unrecorded)",
      planted: "unrecorded",
    },
    {
      bug: "a repair deletes its new replica even if the copy succeeded",
      file: "packages/file-system/src/node/repairer.ts",
      original: "return this.#withOwn(block, { node: this.#name, token });",
      planted:
        "await files.remove({ block: id, token }); return this.#withOwn(block, { node: this.#name, token });",
    },
    {
      bug: "a repair does not compare the block record",
      file: "packages/file-system/src/node/repairer.ts",
      original: "store.commit(compares, ",
      planted: "store.commit([], ",
    },
    {
      bug: "health counts the recorded replicas of a replaced disk",
      file: "packages/file-system/src/node/block-files.ts",
      original: "return isIndexed && !this.#vanished",
      planted: "return !this.#vanished",
    },
    {
      bug: "health trusts the records",
      file: "packages/file-system/src/health.ts",
      original: "holdersOf(present, nodes)",
      planted: "holdersOf(recorded, nodes)",
    },
    {
      bug: "health counts a replica that was deleted under a running node",
      file: "packages/file-system/src/node/storage-node.ts",
      original: "if (request.relist) await files.relist();",
      planted: "",
    },
    {
      bug: "drain unregisters a node that still has replicas",
      file: "packages/file-system/src/health.ts",
      original: "= value; isOn(block, name);",
      planted: "= value; false;",
    },
  ],
};

export default mutants;
