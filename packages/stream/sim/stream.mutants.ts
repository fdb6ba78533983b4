import type { MutantsOfTarget } from "@quorate/sim";

const SRC = "packages/stream/src";

const mutants: MutantsOfTarget = {
  target: "stream",
  maxSeeds: 1_000,
  mutants: [
    {
      bug: "a barrier is forwarded before it has arrived on all inputs",
      file: `${SRC}/core/operators/inputs.ts`,
      original: "    if (this.#missingBarriers > 0) return;\n",
      planted: "    if (this.#missingBarriers !== this.#ports.length - 1) return;\n",
    },
    {
      bug: "an input is read past its barrier",
      file: `${SRC}/core/operators/inputs.ts`,
      original: "    this.block(true);\n",
      planted: "",
    },
    {
      bug: "a repeated barrier request sends the barrier again",
      file: `${SRC}/run/subtask.ts`,
      original: "    if (id <= this.#lastBarrier) return;\n",
      planted: "",
    },
    {
      bug: "a layer that could not be stored is missing from the next checkpoint",
      file: `${SRC}/run/checkpointing.ts`,
      original: "      this.#failedInARow++;\n",
      planted: "      this.#failedInARow++;\n      this.#unstored = [];\n",
    },
    {
      bug: "transactions of a checkpoint that could not be stored are lost",
      file: `${SRC}/run/checkpointing.ts`,
      original: "      this.#failedInARow++;\n",
      planted: "      this.#failedInARow++;\n      this.#unstoredTransactions = new Map();\n",
    },
    {
      bug: "a closing attempt does not wait for the checkpoint that it is storing",
      file: `${SRC}/run/checkpointing.ts`,
      original: "    const stored = this.#storing.then(() => (isStored = true));\n",
      planted: "    isStored = true;\n    const stored = Promise.resolve();\n",
    },
    {
      bug: "sinks commit before the checkpoint is stored",
      file: `${SRC}/run/checkpointing.ts`,
      original: "    const storing = this.#store(",
      planted:
        "    await Promise.all(this.#subtasks.map((subtask) => subtask.commit(id)));\n    const storing = this.#store(",
    },
    {
      bug: "a restart aborts the checkpoint's transactions instead of committing them",
      file: `${SRC}/run/attempt.ts`,
      original: "this.#from?.transactions.get(id) ?? [];",
      planted: "[] as unknown[];",
    },
    {
      bug: "timers are not restored",
      file: `${SRC}/core/state/keyed-layers.ts`,
      original: "  for (const [row, timer] of kept) addTimer(row, timers.adopt(row.key, timer));\n",
      planted: "",
    },
    {
      bug: "timers with the same time are restored in the order of their keys",
      file: `${SRC}/core/state/keyed-layers.ts`,
      original: "  kept.sort(([, one], [, other]) => one.sequence - other.sequence);\n",
      planted: "",
    },
    {
      bug: "a deleted key reappears after a restore",
      file: `${SRC}/core/state/layer-encoding.ts`,
      original: "    yield* this.#encodeDrops();\n",
      planted: "",
    },
    {
      bug: "the watermark of a keyed operator is not restored",
      file: `${SRC}/core/state/keyed-layers.ts`,
      original:
        "  return Math.min(...layer.own.map((bytes) => (codec.decode(bytes) as OwnState).watermarkMs));\n",
      planted: "  return -Infinity;\n",
    },
    {
      bug: "a row that changes again after a checkpoint is in no layer",
      file: `${SRC}/core/state/frozen-rows.ts`,
      original: "    row.changedAt = -1;\n    row.isKept = true;\n",
      planted: "    row.isKept = true;\n",
    },
    {
      bug: "a checkpoint inside a batch resumes at the start of the batch",
      file: `${SRC}/core/sources/source-input.ts`,
      original: "batch.positionBefore(this.#at);",
      planted: "batch.positionBefore(0);",
    },
    {
      bug: "a checkpoint loses the rest of a batch that has no inner positions",
      file: `${SRC}/core/sources/source-input.ts`,
      original: "...(rest && { rest }) };",
      planted: "};",
    },
    {
      bug: "a barrier waits for the end of a batch, however slow its calls are",
      file: `${SRC}/core/sources/source-input.ts`,
      original: "    if (!this.#split || this.#batch.positionBefore) return true;\n",
      planted:
        "    if (this.#batch.positionBefore) return !this.#split;\n    if (!this.#split) return true;\n",
    },
    {
      bug: "a barrier waits in an exchange, however slow the calls after it are",
      file: `${SRC}/run/subtask.ts`,
      original: "this.job.forward(this.#isOverdue ? this.#lastBarrier : undefined);",
      planted: "this.job.forward(undefined);",
    },
    {
      bug: "a checkpoint loses the records that its barrier overtook",
      file: `${SRC}/core/exchange/exchange-gate.ts`,
      original: ", ...(overtaken[0] && { overtaken }) };",
      planted: " };",
    },
    {
      bug: "results pile up without limit behind a slow call",
      file: `${SRC}/async/async-map.ts`,
      original: "hold(isFull || this",
      planted: "hold(this",
    },
    {
      bug: "a full queue of results never resumes reading",
      file: `${SRC}/async/async-map.ts`,
      original: "    else this.#flushUnordered();\n    this.#updateBackpressure();\n",
      planted: "    else this.#flushUnordered();\n",
    },
    {
      bug: "a timestamp far in the future advances the watermark",
      file: `${SRC}/core/sources/source-input.ts`,
      original: "if (aheadMs > limitMs) {",
      planted: "if (aheadMs > limitMs + Infinity) {",
    },
    {
      bug: "a subtask whose sources have ended still holds the others back",
      file: `${SRC}/run/subtask.ts`,
      original: "    this.#pacing.update();\n",
      planted: "    if (this.#readings.length === 0) return false;\n    this.#pacing.update();\n",
    },
    {
      bug: "a checkpoint loses a restored split that has had no batch yet",
      file: `${SRC}/core/sources/source-splits.ts`,
      original: "    if (this.#copiesRestored) {\n",
      planted: "    if (!this.#copiesRestored) {\n",
    },
    {
      bug: "key groups are restored by the wrong subtask when the number of subtasks changes",
      file: `${SRC}/job/restored-layers.ts`,
      original: "    subtaskOfGroup(group, keyGroups, subtasks) === subtask;",
      planted: "    group % subtasks === subtask;",
    },
    {
      bug: "calls in flight are not checkpointed",
      file: `${SRC}/async/async-map.ts`,
      original:
        "      else entries.push({ value: entry.value, timestampMs: entry.timestampMs });\n",
      planted: "",
    },
    {
      bug: "credits are not returned",
      file: `${SRC}/core/exchange/exchange-gate.ts`,
      original: "    if (cursor.usesCredit) this.#owed.push(writer);\n",
      planted: "",
    },
    {
      bug: "credits are returned twice",
      file: `${SRC}/core/exchange/exchange-gate.ts`,
      original: "    if (cursor.usesCredit) this.#owed.push(writer);\n",
      planted: "    if (cursor.usesCredit) this.#owed.push(writer);\n".repeat(2),
    },
    {
      bug: "a full sink buffer applies no backpressure",
      file: `${SRC}/core/channels/sink-buffer.ts`,
      original: ">= this.#maxRecords) this.#backpressure.set(true);",
      planted: ">= this.#maxRecords) this.#backpressure.set(false);",
    },
    {
      bug: "a window's state is not deleted after it has expired",
      file: `${SRC}/core/windows/window-operator.ts`,
      original: "timeMs >= this.#expiresAtMs(pane)) this.#drop(pane);",
      planted: "timeMs >= this.#expiresAtMs(pane)) return;",
    },
    {
      bug: "windows are looked up by their start only, so old and new sizes are confused",
      file: `${SRC}/core/windows/panes.ts`,
      original: "(pane) => pane.startMs === startMs && pane.endMs === endMs",
      planted: "(pane) => pane.startMs === startMs",
    },
    {
      bug: "a checkpoint misses the records in the slices of sliding windows",
      file: `${SRC}/core/windows/window-operator.ts`,
      original: "    this.#slices?.mergeAll();\n",
      planted: "",
    },
    {
      bug: "a sliding window fires before its slice is merged",
      file: `${SRC}/core/windows/window-operator.ts`,
      original: "    this.#slices?.closeAt(timeMs);\n",
      planted: "",
    },
    {
      bug: "late records are added to their windows",
      file: `${SRC}/core/windows/window-operator.ts`,
      original: "this.#expiresAtMs(window) <= this.watermarkMs;",
      planted: "this.#expiresAtMs(window) <= this.watermarkMs - 50;",
    },
    {
      bug: "expired state is never deleted",
      file: `${SRC}/core/state/time-to-live.ts`,
      original: "    if (expiresAtMs <= this.#host.nowMs(domain)) this.#clear();\n",
      planted: "    if (expiresAtMs <= this.#host.nowMs(domain)) return;\n",
    },
    {
      bug: "after a downtime, an input that was idle at the checkpoint is still idle",
      file: `${SRC}/core/operators/inputs.ts`,
      original: "      if (ownPort) port.restore([ownPort]);\n",
      planted:
        "      port.isIdle = ownPort?.isIdle === true;\n      if (ownPort) port.restore([ownPort]);\n",
    },
    {
      bug: "after a downtime, a slow start makes the sources idle",
      file: `${SRC}/run/subtask.ts`,
      original: "    this.notRead((this.#options.clock?.now() ?? 0) - this.#createdAtMs);\n",
      planted: "",
    },
    {
      bug: "after a downtime, windows do not wait for the backlog of a table",
      file: `${SRC}/core/sources/source-input.ts`,
      original: " && !this.#isIdle && !this.hasMore",
      planted: " && !this.#isIdle",
    },
    {
      bug: "the watermark becomes infinite when some inputs end while the others are idle",
      file: `${SRC}/core/operators/inputs.ts`,
      original: "      isComplete = false;\n      if (port.isIdle)",
      planted: "      isComplete &&= port.isIdle;\n      if (port.isIdle)",
    },
    {
      bug: "after a finished run, the infinite watermark is restored and new records are late",
      file: `${SRC}/core/time/resumed-watermark.ts`,
      original: "checkpointedMs >= horizonMs ? -Infinity : checkpointedMs;",
      planted: "checkpointedMs;",
    },
    {
      bug: "after a finished run, splits keep their watermarks and older new records are late",
      file: `${SRC}/core/sources/source-splits.ts`,
      original: "hadEnded ? -Infinity : resumedWatermarkMs(",
      planted: "resumedWatermarkMs(",
    },
    {
      bug: "after a finished run, an operator with several inputs emits no more watermarks",
      file: `${SRC}/core/operators/inputs.ts`,
      original: "    this.#watermarkMs = resumedWatermarkMs(watermarkMs, horizonMs);\n",
      planted: "    this.#watermarkMs = watermarkMs;\n",
    },
    {
      bug: "after a finished run in one subtask, gates resume the watermarks of an earlier run",
      file: `${SRC}/job/job-parts.ts`,
      original:
        "    if (context.restored.at(-1)?.own.length !== subtasks) context.restored = [];\n",
      planted: "",
    },
    {
      bug: "a checkpoint's name may be lost: the directory is not synced",
      file: `${SRC}/checkpoint/file-checkpoints.ts`,
      original:
        "    await fileSystem.syncDirectory(directory);\n    this.#manifests.set(id, manifest);\n",
      planted: "    this.#manifests.set(id, manifest);\n",
    },
    {
      bug: "a repeated commit reports unstored positions to the sources",
      file: `${SRC}/run/subtask.ts`,
      original: "    if (id < this.#positionsId) return;\n",
      planted: "",
    },
    {
      bug: "a checkpoint's bytes may be lost: files are not synced",
      file: "packages/runtime/src/replace-file.ts",
      original: "      await file.sync();\n",
      planted: "",
    },
    {
      bug: "a value that was read from a map is not checked for changes",
      file: `${SRC}/core/state/split-rows.ts`,
      original: "found.isUsers ? isObject : isExposed",
      planted: "found.isUsers ? undefined : isExposed",
    },
    {
      bug: "the parts of a deleted row stay",
      file: `${SRC}/core/state/keyed-rows.ts`,
      original: "this.#droppedParts.push(takeParts(row));",
      planted: "takeParts(row);",
    },
    {
      bug: "parts are restored in the order in which they were written",
      file: `${SRC}/core/state/split-rows.ts`,
      original: "(one, other) => one.rank - other.rank",
      planted: "() => 0",
    },
    {
      bug: "a restored watermark waits for a call although none is in flight",
      file: `${SRC}/async/async-map.ts`,
      original: "    this.#needsFlush = this.#queue.length > 0;\n",
      planted: "",
    },
    {
      bug: "a barrier without records uses a credit, so checkpoints can starve the records",
      file: `${SRC}/core/exchange/exchange-batch.ts`,
      original: "return timestampsMs.length > 0 || marks.at(-2) !== BARRIER;",
      planted: "return true;",
    },
    {
      bug: "followClock uses the time at which a report is processed",
      file: `${SRC}/core/sources/source-input.ts`,
      original: "atClock?.(caughtUpAtMs)",
      planted: "atClock?.(this.#context.processingTime.nowMs)",
    },
    {
      bug: "followClock ignores the bound of disorder",
      file: `${SRC}/core/time/watermarks.ts`,
      original: "after(undefined, caughtUpAtMs)",
      planted: "caughtUpAtMs",
    },
    {
      bug: "a barrier falls inside a table snapshot",
      file: `${SRC}/core/sources/source-input.ts`,
      original: "    if (this.defersCheckpoints) return false;\n",
      planted: "",
    },
    {
      bug: "the checkpoint timeout runs during a table snapshot",
      file: `${SRC}/run/checkpointing.ts`,
      original: "(subtask) => !pending.parts[subtask]",
      planted: "() => false",
    },
    {
      bug: "a table snapshot waits for a source that its barrier blocks",
      file: `${SRC}/run/watermark-alignment.ts`,
      original: "if (input.defersCheckpoints) input.isAhead = false;",
      planted: "",
    },
    {
      bug: "a checkpoint omits a truncation in progress",
      file: `${SRC}/core/joins/row-routing.ts`,
      original: "if (!this.#truncation) return undefined;",
      planted: "return undefined;",
    },
    {
      bug: "a truncation removes rows that follow it",
      file: `${SRC}/core/joins/row-routing.ts`,
      original: "this.#truncation?.newIds.add(id);",
      planted: "",
    },
  ],
};

export default mutants;
