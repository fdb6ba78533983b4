import type { MutantsOfTarget } from "@quorate/sim";

const LOG = "packages/paxos/src/log";

const mutants: MutantsOfTarget = {
  target: "paxos",
  maxSeeds: 300,
  mutants: [
    {
      bug: "a write is reported as durable before it is",
      file: `${LOG}/storage/log-wal-storage.ts`,
      original: "    await this.#wal.appendPacked(records);\n    return write.persisted();",
      planted:
        "    void this.#wal.appendPacked(records).catch(() => {});\n    return write.persisted();",
    },
    {
      bug: "a promise is lost when the log is compacted",
      file: `${LOG}/storage/log-wal-storage.ts`,
      original:
        "    await this.#wal.append([encodeState(this.#state)]);\n    await this.#wal.dropBefore(firstKept);",
      planted: "    await this.#wal.dropBefore(firstKept);",
    },
    {
      bug: "compaction drops slots that no snapshot includes",
      file: `${LOG}/storage/log-wal-storage.ts`,
      original: "findIndex(({ lastSlot }) => lastSlot > base.index)",
      planted: "findIndex(({ lastSlot }) => lastSlot > base.index + 40)",
    },
    {
      bug: "a node whose disk was wiped votes as if it had never run",
      file: `${LOG}/storage/log-wal-storage.ts`,
      original: "return newIdentity(nodeId, bootstrap && voters.includes(nodeId), this.#random);",
      planted:
        "return { ...newIdentity(nodeId, voters.includes(nodeId), this.#random), storageId: 1 };",
    },
    {
      bug: "a read does not wait until its read index is applied",
      file: "packages/replication/src/driver/read/linearizable-reads.ts",
      original: "else if (index <= this.#appliedIndex) this.#serve(read);",
      planted: "else if (index <= Infinity) this.#serve(read);",
    },
    {
      bug: "a field that makes a message outgrow its buffer is written to the old buffer",
      file: "packages/replication/src/core/byte-writer.ts",
      original:
        "const at = this.#reserve(4 + value.length);\n    this.setUint32(at, value.length);\n    this.#bytes.set(",
      planted:
        "const old = this.#bytes;\n    const at = this.#reserve(4 + value.length);\n    this.setUint32(at, value.length);\n    old.set(",
    },
    {
      bug: "a retry is appended again while its abandoned attempt is still pending",
      file: "packages/replication/src/driver/write/proposals.ts",
      original: "if (this.#abandoned.size === 0) return undefined;",
      planted: "return undefined;",
    },
  ],
};

export default mutants;
