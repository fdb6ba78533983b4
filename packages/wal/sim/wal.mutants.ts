import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/wal/src";

const mutants: MutantsOfTarget = {
  target: "wal",
  maxSeeds: 50_000,
  mutants: [
    {
      bug: "fsync skipped: a batch is acknowledged once it is in the page cache",
      file: `${SRC}/log-writer.ts`,
      original: "await this.#file.writeDurably(this.#withZeros(bytes), this.#position);",
      planted: "await this.#file.write(this.#withZeros(bytes), this.#position);",
    },
    {
      bug: "a batch is acknowledged while it is being written",
      file: `${SRC}/segmented-wal.ts`,
      original: "await this.#writer.write(batch);",
      planted: "void this.#writer.write(batch).catch((error) => this.#fail(error));",
    },
    {
      bug: "a failed write is acknowledged",
      file: `${SRC}/segmented-wal.ts`,
      original: `      this.#state = "idle";
    } catch (error) {
      this.#fail(error);
    }`,
      planted: `      this.#state = "idle";
    } catch (error) {
      for (const waiter of this.#queue.complete()) waiter.resolve(waiter.index);
      this.#state = "idle";
    }`,
    },
    {
      bug: "the directory is not synced: a new segment's name may be lost",
      file: `${SRC}/log-writer.ts`,
      original: "{ temporaryPath }",
      planted: "{ temporaryPath, syncDirectory: false }",
    },
    {
      bug: "a new segment's header is not synced before the rename",
      file: "packages/runtime/src/replace-file.ts",
      original: "await file.sync();",
      planted: "",
    },
    {
      bug: "torn tail accepted: the checksums of records are not compared",
      file: `${SRC}/record.ts`,
      original: "    if (crc !== view.getUint32(at, true)) return { bounds, invalidAt: at };\n",
      planted: "    crc = view.getUint32(at, true);\n",
    },
    {
      bug: "the chain is not checked: a segment need not continue the previous one",
      file: `${SRC}/chain.ts`,
      original: "    return continues;",
      planted: "    return true;",
    },
    {
      bug: "corruption of durable batches is mistaken for a torn tail and discarded",
      file: `${SRC}/torn-tail.ts`,
      original: "if (header && header.number > batchNumber)",
      planted: "if (header && header.number > Infinity)",
    },
    {
      bug: "recovery trusts a batch that a failed sync left in the page cache",
      file: `${SRC}/recovery.ts`,
      original: "  await rewriteLastBatch(scan, file);\n",
      planted: "",
    },
    {
      bug: "the last batch is not sealed on close: its corruption is mistaken for a torn write",
      file: `${SRC}/log-writer.ts`,
      original: "async finish(): Promise<void> {\n    await this.#seal();",
      planted: "async finish(): Promise<void> {",
    },
    {
      bug: "segments are deleted although they hold live records",
      file: `${SRC}/log-writer.ts`,
      original: "return this.#chain.layout.oldestSegment ?? this.#segment;",
      planted: "return this.#segment;",
    },
    {
      bug: "truncated records are read again",
      file: `${SRC}/log-layout.ts`,
      original: "if (last) last.lastIndex = Math.min(last.lastIndex, fromIndex - 1);",
      planted: "",
    },
    {
      bug: "a deleted segment that reappears after a crash is treated as part of the log",
      file: `${SRC}/recovery.ts`,
      original: "return numbers.slice(Math.max(0, gap));",
      planted: "return numbers;",
    },
    {
      bug: "the checksum of a packed batch is not verified",
      file: `${SRC}/packed-records.ts`,
      original: "if (crc32(body) !== bodyCrc) return { bounds: [], invalidAt: 0 };",
      planted: "",
    },
    {
      bug: "the next segment of a packed log has the plain format",
      file: `${SRC}/chain.ts`,
      original: "isPacked: this.isPacked,",
      planted: "isPacked: this.isPacked && number <= 1,",
    },
    {
      bug: "a run counts as one record in its batch",
      file: `${SRC}/batch.ts`,
      original: "this.#count += count;",
      planted: "this.#count++;",
    },
  ],
};

export default mutants;
