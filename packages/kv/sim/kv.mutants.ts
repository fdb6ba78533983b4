import type { MutantsOfTarget } from "@quorate/sim";

const CLIENT = "packages/kv/src/client";
const LEASE = "packages/kv/src/lease";
const STORE = "packages/kv/src/store";
const REPLICATION = "packages/replication/src";

const mutants: MutantsOfTarget = {
  target: "kv",
  maxSeeds: 300,
  mutants: [
    {
      bug: "duplicate apply: each attempt of a write gets a new sequence number",
      file: `${CLIENT}/write-task.ts`,
      original: "      sequence: this.#sequence,",
      planted: "      sequence: this.#session.sequences.allocate(),",
    },
    {
      bug: "a write whose outcome is unknown is reported as rejected",
      file: `${CLIENT}/write-task.ts`,
      original: "return this.#maybeAccepted ? unknown(end.reason) : notAccepted(end);",
      planted: "return notAccepted(end);",
    },
    {
      bug: "the writes of a batch whose outcome is unknown are sent again one by one",
      file: `${CLIENT}/write-batcher.ts`,
      original: "else for (const write of writes) write.settle(outcome);",
      planted: "else this.#sendEach(writes);",
    },
    {
      bug: "reads are served without confirming that the node is up to date",
      file: "packages/kv/src/read-batcher.ts",
      original: "consistency: this.#consistency,",
      planted: 'consistency: "stale" as const,',
    },
    {
      bug: "a node serves reads before its state is restored",
      file: `${REPLICATION}/driver/driven-log.ts`,
      original: "this.#ended || this.#failure || !this.#isRestored ? undefined : this.#running",
      planted: "this.#ended || this.#failure ? undefined : this.#running",
    },
    {
      bug: "a watch skips the changes in an installed snapshot",
      file: "packages/kv/src/watch/watch-groups.ts",
      original: "group.reset(this.#machine.revision + 1);",
      planted: "",
    },
    {
      bug: "a watch receives a revision twice",
      file: "packages/kv/src/watch/watch-group.ts",
      original: "next: history.revision + 1, from, upTo: last };",
      planted: "next: history.revision, from, upTo: last };",
    },
    {
      bug: "a watch that starts before the compacted revision gets the remaining events",
      file: "packages/kv/src/watch/watcher.ts",
      original: "if (this.#next < compactRevision) {",
      planted: "if (this.#next < 0) {",
    },
    {
      bug: "a snapshot loses the compaction's sweep position",
      file: `${STORE}/read-snapshot.ts`,
      original: "const sweptRevision = reader.varint();",
      planted: "const sweptRevision = reader.varint() * 0;",
    },
    {
      bug: "a follower counts down leases and expires them when it becomes leader",
      file: `${LEASE}/lease-keeper.ts`,
      original: "if (isLeading && !this.#stopped) {",
      planted: "if (!this.#lessor.isLeading && !this.#stopped) {",
    },
    {
      bug: "a new leader does not reset lease TTLs",
      file: `${LEASE}/lessor.ts`,
      original: "for (const lease of leases) this.granted(lease, nowMs);",
      planted: "for (const lease of leases) this.granted(lease, nowMs - lease.ttlSeconds * 900);",
    },
    {
      bug: "a keep-alive succeeds without renewing the lease",
      file: `${LEASE}/lessor.ts`,
      original: "lease.deadlineMs = Math.max(lease.deadlineMs, deadlineMs);",
      planted: "lease.deadlineMs = Math.max(lease.deadlineMs, deadlineMs * 0);",
    },
    {
      bug: "a revoke leaves a key",
      file: `${STORE}/store.ts`,
      original: 'for (const key of keys) this.delete(key, "");',
      planted: 'for (const key of keys.slice(1)) this.delete(key, "");',
    },
    {
      bug: "an expired lease is never revoked",
      file: `${LEASE}/lessor.ts`,
      original: "if (hasExpired) ids.push(first.id);",
      planted: "",
    },
    {
      bug: "a watch is resumed one revision too late",
      file: `${CLIENT}/watch/client-watch.ts`,
      original: "return { ...this.#request, startRevision: this.#next };",
      planted: "return { ...this.#request, startRevision: this.#next + 1 };",
    },
    {
      bug: "a watch is resumed one revision too early",
      file: `${CLIENT}/watch/client-watch.ts`,
      original: "return { ...this.#request, startRevision: this.#next };",
      planted: "return { ...this.#request, startRevision: Math.max(1, this.#next - 1) };",
    },
    {
      bug: "a split revision is not marked as a fragment",
      file: "packages/kv/src/watch/watch-event.ts",
      original: "isFragment: rest[0]!.kv.modRevision === this.events[count - 1]!.kv.modRevision,",
      planted: "isFragment: false,",
    },
    {
      bug: "a resumed watch repeats the fragments that it already delivered",
      file: `${CLIENT}/watch/client-watch.ts`,
      original: "this.#skip = this.#receivedOfNext;",
      planted: "this.#skip = 0;",
    },
    {
      bug: "a watch drops events when its buffer is full",
      file: `${CLIENT}/watch/client-watch.ts`,
      original: "      this.#isAttached = false;\n      return false;\n",
      planted: "      this.#next = events.at(-1)!.kv.modRevision + 1;\n      return true;\n",
    },
    {
      bug: "a watch stays with a partitioned node",
      file: "packages/kv/src/watch/watch-connection.ts",
      original: ".read(() => undefined, { timeoutMs })",
      planted: '.read(() => undefined, { timeoutMs, consistency: "stale" })',
    },
    {
      bug: "a progress mark covers a revision that was not delivered",
      file: "packages/kv/src/watch/watcher.ts",
      original: 'return { kind: "progress", watchId: this.id, revision };',
      planted: 'return { kind: "progress", watchId: this.id, revision: revision + 1 };',
    },
    {
      bug: "a cache shows part of a transaction",
      file: `${CLIENT}/cache/cache-view.ts`,
      original: "    if (isFragment) return [];\n",
      planted: "",
    },
    {
      bug: "a cache reports fresh before it has caught up",
      file: `${CLIENT}/cache/watched-cache.ts`,
      original: "this.#confirmedAtMs + this.#staleAfterMs) return",
      planted: "this.#contactAtMs + 2 * this.#staleAfterMs) return",
    },
    {
      bug: "a cache's reload does not report deleted keys",
      file: `${CLIENT}/cache/cache-view.ts`,
      original: 'events.push({ kind: "delete", kv, prevKv });',
      planted: "",
    },
    {
      bug: "a compaction drops a key's value at the compacted revision",
      file: "packages/kv/src/history/key-history.ts",
      original: "const begin = isTombstone(entry) ? at + 1 : at;",
      planted: "const begin = at + 1;",
    },
    {
      bug: "a compare always succeeds",
      file: `${STORE}/decide-transaction.ts`,
      original: "transaction.compares.every((compare) => holds(store, compare))",
      planted: "transaction.compares.every((compare) => holds(store, compare) || true)",
    },
    {
      bug: "a snapshot includes later writes",
      file: "packages/kv/src/history/change-log.ts",
      original: "between(entries, firstFrom(entries, head, from), end);",
      planted: "between(entries, firstFrom(entries, head, from), entries.length);",
    },
    {
      bug: "a snapshot loses the revision",
      file: `${STORE}/read-snapshot.ts`,
      original: "const revision = reader.varint();",
      planted: "const revision = reader.varint() * 0 + 1;",
    },
    {
      bug: "sessions are dropped in a snapshot",
      file: `${REPLICATION}/sessioned-state-machine.ts`,
      original: "    this.#clusterId = this.#sessions.decode(sessions);\n",
      planted: "",
    },
    {
      bug: "duplicate apply after a restart: a snapshot's index is one too low",
      file: `${REPLICATION}/driver/snapshot/snapshot-keeper.ts`,
      original: "if (!this.#machine.machine.durable) return this.#applier.last;",
      planted: "return { ...this.#applier.last, index: this.#applier.last.index - 1 };",
    },
    {
      bug: "entries in a restored snapshot are applied again",
      file: `${REPLICATION}/driver/write/applier.ts`,
      original: "    this.#last = position;\n",
      planted: "",
    },
    {
      bug: "a retried command is applied again",
      file: `${REPLICATION}/session-table.ts`,
      original: 'if (result) return { kind: "applied", result };',
      planted: "",
    },
    {
      bug: "a backup from a lagging node misses acknowledged writes",
      file: "packages/kv/src/backup/serve-exports.ts",
      original: "log.read(exported, { timeoutMs })",
      planted: 'log.read(exported, { timeoutMs, consistency: "stale" })',
    },
    {
      bug: "a backup starts one revision too late",
      file: "packages/kv/src/backup/export-backup.ts",
      original: "view.changes(fromRevision), writeEntry",
      planted: "view.changes(fromRevision + 1), writeEntry",
    },
    {
      bug: "prune removes the parts of a retained position",
      file: "packages/kv/src/archive/retention.ts",
      original: "if (last) wanted.push(last);",
      planted: "if (last) continue;",
    },
    {
      bug: "prune removes the rest of a chain because one of its parts is missing",
      file: "packages/kv/src/archive/retention.ts",
      original: "retained.has(part) || brokenHistories.has(part.history);",
      planted: "retained.has(part);",
    },
    {
      bug: "prune assumes that a later full part contains a retained position",
      file: "packages/kv/src/archive/retention.ts",
      original: "return first <= revision;",
      planted: "return true;",
    },
    {
      bug: "prune removes an intact chain in favor of a corrupt full part",
      file: "packages/kv/src/archive/retention.ts",
      original: "if (await isCorrupt(objects, part, retention)) corrupt.add(part);",
      planted: "",
    },
    {
      bug: "a failed upload removes the existing object instead of its temporary file",
      file: "packages/runtime/src/replace-file.ts",
      original: "fileSystem.remove(temporaryPath).catch(",
      planted: "fileSystem.remove(path).catch(",
    },
    {
      bug: "a restore includes writes after the requested revision",
      file: "packages/kv/src/backup/import-backup.ts",
      original: "  if (entry.modRevision > store.revision) return;\n",
      planted: "",
    },
    {
      bug: "a snapshot's checksum is not compared before it is restored",
      file: `${REPLICATION}/driver/snapshot/snapshot-file.ts`,
      original: "for await (const _ of this.read());",
      planted: "",
    },
    {
      bug: "invariant: a write does not count toward the quota",
      file: `${STORE}/store.ts`,
      original: "this.#written.push(entry);",
      planted: "this.#written.push(entry); this.#bytes -= sizeOf(entry);",
    },
  ],
};

export default mutants;
