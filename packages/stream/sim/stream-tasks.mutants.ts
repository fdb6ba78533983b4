import type { MutantsOfTarget } from "@quorate/sim";

const TASKS = "packages/stream/src/kafka-tasks";

const mutants: MutantsOfTarget = {
  target: "stream-tasks",
  maxSeeds: 200,
  mutants: [
    {
      bug: "the watermark leaves out tasks that have reported to be idle",
      file: `${TASKS}/repartition.ts`,
      original: "      if (writer.watermarkMs === Infinity) continue;\n",
      planted: "      if (writer.isIdle && this.#writers.some((one) => !one.isIdle)) continue;\n",
    },
    {
      bug: "an edge is idle although a task has not caught up with the others",
      file: `${TASKS}/repartition.ts`,
      original: " && (leastMs === Infinity || leastMs === writer.watermarkMs);",
      planted: ";",
    },
    {
      bug: "an idle task does not follow the others",
      file: `${TASKS}/repartition.ts`,
      original: "    if (this.#own.isIdle) this.#follow();\n",
      planted: "",
    },
    {
      bug: "a task reports the end of its idleness only with its next watermark",
      file: `${TASKS}/repartition.ts`,
      original: "      this.#own.isIdle = false;\n      this.#report();\n",
      planted: "      this.#own.isIdle = false;\n",
    },
    {
      bug: "a restarted task still counts as idle",
      file: `${TASKS}/repartition.ts`,
      original: "    this.#report(true);\n",
      planted: "",
    },
    {
      bug: "a watermark overtakes the records of its commit",
      file: `${TASKS}/repartition-messages.ts`,
      original: "  return [...moved, ...reports];\n",
      planted: "  return [...reports, ...moved];\n",
    },
    {
      bug: "a message that was processed in part is repeated in full",
      file: `${TASKS}/repartition-messages.ts`,
      original: "{ offset, index: index - at }",
      planted: "{ offset, index: 0 }",
    },
    {
      bug: "an operator with two inputs stays idle until its watermark rises",
      file: "packages/stream/src/core/operators/inputs.ts",
      original: " || hasResumed) {",
      planted: ") {",
    },
    {
      bug: "a repartitioned input that was idle at the commit is still idle after a restart",
      file: "packages/stream/src/core/operators/inputs.ts",
      original: "      if (ownPort) port.restore([ownPort]);\n",
      planted:
        "      port.isIdle = ownPort?.isIdle === true;\n      if (ownPort) port.restore([ownPort]);\n",
    },
    {
      bug: "after a downtime, an input without repartitioning is still idle",
      file: "packages/stream/src/core/operators/union.ts",
      original: "  return inputs.channels;\n",
      planted:
        "  if (context.id === 'local') states[0]?.ports.forEach((port, at) => port.isIdle && inputs.channels[at]?.idle());\n  return inputs.channels;\n",
    },
    {
      bug: "a restarted task does not know the chunks that it must delete",
      file: `${TASKS}/entry-chunks.ts`,
      original: "Math.max(count, number + 1)",
      planted: "Math.max(count, number)",
    },
    {
      bug: "the chunks of an entry replace each other in the changelog",
      file: `${TASKS}/entry-chunks.ts`,
      original: "`/chunk/${number}/`",
      planted: '"/chunk/0/"',
    },
    {
      bug: "the parts of a row replace each other in the changelog",
      file: "packages/stream/src/core/state/changelog.ts",
      original: "${encodeURIComponent(part)}/",
      planted: "/",
    },
    {
      bug: "the changelog gets no deletions of rows and their parts",
      file: "packages/stream/src/core/state/changelog.ts",
      original: "frozen.dropped.map(changeOf);",
      planted: "[] as Change[];",
    },
    {
      bug: "an outer join keeps its timer when an earlier record arrives, so the result is late",
      file: "packages/stream/src/core/joins/interval-join.ts",
      original: "    if (!side.isOuter || timerMs <= dueMs) return;\n",
      planted: "    if (timerMs !== undefined) return;\n",
    },
    {
      bug: "a checkpoint misses that a record of an outer join has found a partner",
      file: "packages/stream/src/core/joins/interval-join.ts",
      original: "other.records.expose(partner);",
      planted: "other.records.set(partners);",
    },
    {
      bug: "a part that was modified in place is not written",
      file: "packages/stream/src/core/state/parts.ts",
      original: "hasRoom && !isModified(part, options)",
      planted: "hasRoom",
    },
    {
      bug: "an emptied side of a join leaves its parts behind",
      file: "packages/stream/src/core/state/split-rows.ts",
      original: "[...gone, ...deleted,",
      planted: "[...deleted,",
    },
  ],
};

export default mutants;
