import type { MutantsOfTarget } from "@quorate/sim";

const VIEWS = "packages/stream/src/postgres-views";
const CHANGES = "packages/stream/src/connectors/postgres/changes";

const mutants: MutantsOfTarget = {
  target: "stream-views",
  maxSeeds: 1_000,
  mutants: [
    {
      bug: "a filter keeps the rows for which its test is NULL",
      file: `${VIEWS}/definition/view.ts`,
      original: "if (passes(row))",
      planted: "if (passes(row) !== false)",
    },
    {
      bug: "a filter passes every removal",
      file: `${VIEWS}/definition/view.ts`,
      original: "if (passes(row))",
      planted: "if (weight < 0 || passes(row))",
    },
    {
      bug: "select emits one of several copies",
      file: `${VIEWS}/definition/view.ts`,
      original: "emit(build(row), weight,",
      planted: "emit(build(row), Math.sign(weight),",
    },
    {
      bug: "a join matches NULL with NULL",
      file: `${VIEWS}/core/join.ts`,
      original: "row[column] === null",
      planted: "false",
    },
    {
      bug: "a join ignores duplicates on the right",
      file: `${VIEWS}/core/join.ts`,
      original: "weight * right.weight",
      planted: "weight",
    },
    {
      bug: "a join ignores duplicates on the left",
      file: `${VIEWS}/core/join.ts`,
      original: "left.weight * weight",
      planted: "weight",
    },
    {
      bug: "a join keeps a key without rows",
      file: `${VIEWS}/core/join.ts`,
      original: "    side.rows.delete(key);\n",
      planted: "",
    },
    {
      bug: "a left join drops the rows with a NULL key",
      file: `${VIEWS}/core/join.ts`,
      original: "else if (keepsUnmatched)",
      planted: "else if (keepsUnmatched && key !== undefined)",
    },
    {
      bug: "a left join loses a row with its last match",
      file: `${VIEWS}/core/join.ts`,
      original: "addedKeys === 0",
      planted: "addedKeys <= 0",
    },
    {
      bug: "an empty group keeps its row",
      file: `${VIEWS}/core/grouping.ts`,
      original: "group.rows > 0",
      planted: "group.rows >= 0",
    },
    {
      bug: "an empty group still counts as state",
      file: `${VIEWS}/core/grouping.ts`,
      original: "this.#size.remove(group.key, 2 + this.#aggregates.length);",
      planted: "",
    },
    {
      bug: "ungrouped aggregates have no row at first",
      file: `${VIEWS}/core/grouping.ts`,
      original: "this.#changed.add(this.#groupOf({}))",
      planted: "this.#groupOf({})",
    },
    {
      bug: "a group is flushed before the groups that it reads",
      file: `${VIEWS}/core/dataflow.ts`,
      original: "this.#operators.push(",
      planted: "this.#operators.unshift(",
    },
    {
      bug: "a count ignores duplicates",
      file: `${VIEWS}/core/accumulators.ts`,
      original: "this.#count += weight",
      planted: "this.#count += Math.sign(weight)",
    },
    {
      bug: "a sum without values is zero",
      file: `${VIEWS}/core/accumulators.ts`,
      original: "this.count === 0 ? null",
      planted: "this.count === 0 && !(this instanceof Average) ? 0n : this.count === 0 ? null",
    },
    {
      bug: "a sum of decimals leaves out the integers",
      file: `${VIEWS}/core/accumulators.ts`,
      original: "this.#decimals?.plus(this.#integers)",
      planted: "this.#decimals",
    },
    {
      bug: "an average of integers is truncated",
      file: `${VIEWS}/core/accumulators.ts`,
      original: "Decimal.from(sum).dividedBy(this.count)",
      planted: 'typeof sum === "bigint" ? sum / BigInt(this.count) : sum.dividedBy(this.count)',
    },
    {
      bug: "a distinct count forgets a value with its first copy",
      file: `${VIEWS}/core/accumulators.ts`,
      original: "if (entry.count === 0)",
      planted: "if (weight < 0)",
    },
    {
      bug: "an extreme skips only one removed value",
      file: `${VIEWS}/core/accumulators.ts`,
      original: "while (this.#heap",
      planted: "if (this.#heap",
    },
    {
      bug: "NaN is not the greatest number",
      file: `${VIEWS}/core/accumulators.ts`,
      original: " || (Number.isNaN(b) && !Number.isNaN(a))",
      planted: "",
    },
    {
      bug: "years are ordered as text",
      file: `${VIEWS}/core/accumulators.ts`,
      original: "  if (years) return years < 0;\n",
      planted: "",
    },
    {
      bug: "a large bigint is rounded in a key",
      file: `${VIEWS}/core/rows.ts`,
      original: "Number.isSafeInteger(Number(value))",
      planted: "true",
    },
    {
      bug: "a very small or large float differs from the same decimal",
      file: `${VIEWS}/core/rows.ts`,
      original: "isPlain(value) ?",
      planted: "true ?",
    },
    {
      bug: "text can be mistaken for NULL in a key",
      file: `${VIEWS}/core/rows.ts`,
      original: "`${value.length}:${value}`",
      planted: "value",
    },
    {
      bug: "a cut is taken inside a transaction",
      file: `${VIEWS}/run/live-state.ts`,
      original: "    this.#lsn = undefined;\n",
      planted: "",
    },
    {
      bug: "a cut includes the rest of its batch",
      file: `${VIEWS}/run/live-state.ts`,
      original: "committed?.records ?? 0",
      planted: "records.length",
    },
    {
      bug: "a cut does not wait for its LSN",
      file: `${VIEWS}/run/live-state.ts`,
      original: " || this.#lsn < waiter.lsn",
      planted: "",
    },
    {
      bug: "a delete is not announced as a change",
      file: `${VIEWS}/run/live-state.ts`,
      original: "this.hasChanged = true",
      planted: 'this.hasChanged ||= change.op !== "delete"',
    },
    {
      bug: "only a batch that ends at a commit allows a cut",
      file: `${CHANGES}/change-log.ts`,
      original: "? this.#committed",
      planted: "? undefined",
    },
    {
      bug: "a batch repeats the commit of the previous one",
      file: `${CHANGES}/change-log.ts`,
      original: "    this.#committed = undefined;\n",
      planted: "",
    },
    {
      bug: "an update between equal rows is passed on",
      file: `${VIEWS}/core/dataflow.ts`,
      original: "before && isSameRow(row, before)",
      planted: "false",
    },
    {
      bug: "a join splits an update into two changes",
      file: `${VIEWS}/core/join.ts`,
      original: "removed[next]?.[1] === -copies",
      planted: "false",
    },
    {
      bug: "a join makes one update of different numbers of copies",
      file: `${VIEWS}/core/join.ts`,
      original: "removed[next]?.[1] === -copies",
      planted: "removed[next]",
    },
    {
      bug: "NaN makes a row differ from itself",
      file: `${VIEWS}/core/rows.ts`,
      original: "return Object.is(a, b)",
      planted: "return false",
    },
    {
      bug: "a filter keeps a row that an update makes fail",
      file: `${VIEWS}/definition/view.ts`,
      original: "else if (removed)",
      planted: "else if (false as boolean && removed)",
    },
    {
      bug: "a list ignores an update of a sort column",
      file: `${VIEWS}/definition/aggregates.ts`,
      original: ", ...order.map(({ column }) => column)",
      planted: "",
    },
    {
      bug: "a descending list has NULL last",
      file: `${VIEWS}/definition/aggregates.ts`,
      original: 'nulls = desc && "first"',
      planted: "nulls",
    },
    {
      bug: "a list has one of several copies",
      file: `${VIEWS}/core/collection.ts`,
      original: "let left = weight",
      planted: "let left = 1",
    },
    {
      bug: "a list without rows is not NULL",
      file: `${VIEWS}/core/collection.ts`,
      original: "if (this.#count === 0) return null;",
      planted: "",
    },
    {
      bug: "a collected timestamp is not in ISO form",
      file: `${VIEWS}/core/collection.ts`,
      original: '.replace(" ", "T")',
      planted: "",
    },
  ],
};

export default mutants;
