import type { MutantsOfTarget } from "@quorate/sim";

const STORAGE = "packages/raft/src/storage";
const REPLICATION = "packages/replication/src";

const mutants: MutantsOfTarget = {
  target: "raft",
  maxSeeds: 600,
  mutants: [
    {
      bug: "a voter that returns without its data votes again",
      file: `${REPLICATION}/identity/core/admission-rules.ts`,
      original: "if (!isReplaceable) return",
      planted: "if (!isReplaceable && storageId < 0) return",
    },
    {
      bug: "a durable machine's snapshot is sent without its state",
      file: `${REPLICATION}/driver/snapshot/snapshot-sender.ts`,
      original: "const isWhole = !machine.machine.durable || applier.isRestoring;",
      planted: "const isWhole = true;",
    },
    {
      bug: "a leader takes proposals however far its own disk lags",
      file: `${REPLICATION}/driver/write/proposer.ts`,
      original: "isBehind && core.server.leader === core.server.id",
      planted: "isBehind && core.server.term < 0",
    },
    {
      bug: "invalid sequence numbers are accepted",
      file: `${REPLICATION}/call-arguments.ts`,
      original: "  if (options.session !== undefined) requireSession(options.session);\n",
      planted: "",
    },
    {
      bug: "every skipped sequence number is iterated over",
      file: `${REPLICATION}/session-table.ts`,
      original: "if (sequence - discardedBelow <= results.size) {",
      planted: "if (results.size > 0) {",
      hangs: true,
    },
    {
      bug: "a re-elected leader sends a second snapshot concurrently with the first",
      file: `${REPLICATION}/driver/snapshot/snapshot-sender.ts`,
      original: "    if (this.#busy.has(to)) return;\n    this.#busy.add(to);\n",
      // Pauses that grow would end it, too.
      planted: "    this.#failures.clear();\n",
    },
    {
      bug: "a node that is stopped while it starts continues to run",
      file: `${REPLICATION}/driver/driven-log.ts`,
      original: "      this.#requireWanted();\n      this.#running =",
      planted: "      this.#running =",
    },
    {
      bug: "commands are applied while a snapshot reads the live state",
      file: `${REPLICATION}/driver/write/applier.ts`,
      original: "this.isRestoring || this.#pause || this.#nextTurn",
      planted: "this.isRestoring || this.#nextTurn",
    },
    {
      bug: "a snapshot that does not fit on the disk stops the node",
      file: `${REPLICATION}/driver/snapshot/snapshot-keeper.ts`,
      original: "if (!(error instanceof FileSystemError)) throw error;",
      planted: "if (error instanceof Error) throw error;",
    },
    {
      bug: "a rejected snapshot is sent again without a delay",
      file: `${REPLICATION}/driver/snapshot/snapshot-sender.ts`,
      original: "failures <= 1 ? 0 : backoffBoundMs(",
      planted: "failures > 0 ? 0 : backoffBoundMs(",
    },
    {
      bug: "the log before a snapshot is limited only by its number of entries",
      file: `${REPLICATION}/core/progress.ts`,
      original: "  if (!bytes) return",
      planted: "  if (bytes) return",
    },
    {
      bug: "a read does not wait until its read index is applied",
      file: `${REPLICATION}/driver/read/linearizable-reads.ts`,
      original: "else if (index <= this.#appliedIndex) this.#serve(read);",
      planted: "else if (index <= Infinity) this.#serve(read);",
    },
    {
      bug: "a snapshot is not synced before it replaces the log",
      file: `${REPLICATION}/driver/snapshot/snapshot-file.ts`,
      original: "    await file.sync();\n",
      planted: "",
    },
    {
      bug: "the rest of a snapshot overwrites the bytes of an earlier transfer",
      file: `${REPLICATION}/driver/snapshot/snapshot-file.ts`,
      original: "let at = head.length + after.bodyBytes;",
      planted: "let at = head.length;",
    },
    {
      bug: "a snapshot's name is not synced before the log is compacted",
      file: `${REPLICATION}/driver/snapshot/snapshot-store.ts`,
      original: "syncDirectory(this.#directory);\n    this.#newest = position;",
      planted: "list(this.#directory);\n    this.#newest = position;",
    },
    {
      bug: "a snapshot's checksum is not compared",
      file: `${REPLICATION}/driver/snapshot/snapshot-file.ts`,
      original: "if (found === checksum) return;",
      planted: "return;",
    },
    {
      bug: "the proof of a hard state does not wait for entries that were issued before it",
      file: `${STORAGE}/wal-storage.ts`,
      original: "Promise.all([this.#persisted, this.#write(write)]).then(",
      planted: "this.#write(write).then(",
    },
    {
      bug: "entries are durable before their term",
      file: `${STORAGE}/wal-storage.ts`,
      original: "      await written;\n",
      planted: "      void written.catch(() => {});\n",
    },
    {
      bug: "sessions are dropped in a snapshot",
      file: `${REPLICATION}/sessioned-state-machine.ts`,
      original: "    this.#clusterId = this.#sessions.decode(sessions);\n",
      planted: "",
    },
    {
      bug: "a retried command is applied again",
      file: `${REPLICATION}/session-table.ts`,
      original: 'if (result) return { kind: "applied", result };',
      planted: "",
    },
    {
      bug: "a retry within one batch is answered before its first attempt is applied",
      file: `${REPLICATION}/session-table.ts`,
      original: 'if (result === PENDING) return { kind: "pending" };',
      planted: "",
    },
    {
      bug: "two restores run concurrently, and the older one finishes last",
      file: `${REPLICATION}/driver/snapshot/snapshot-keeper.ts`,
      original: "this.#lastRestore.then(() => this.#restore(position));",
      planted: "this.#restore(position);",
    },
  ],
};

export default mutants;
