import { isDeepStrictEqual } from "node:util";
import type { PostgresChange } from "./change.ts";
import type { Relation, RowMessage, Tuple } from "./pgoutput.ts";
import {
  type ChangesPosition,
  type OnMissed,
  positionLost,
  type TrackedTable,
} from "./position.ts";
import { type DeclaredColumns, type RowParser, rowParser, type ValueParser } from "./row-parser.ts";

export interface Types {
  /** The OIDs of the types that a domain can be based on, by qualified name. */
  readonly oids: ReadonlyMap<string, number>;
  readonly parserOf: (oid: number) => ValueParser;
  /** For views: the only columns to read, with their parsers, by table. */
  readonly declared?: DeclaredColumns | undefined;
  readonly onMissed?: OnMissed;
  readonly onPartition?: (table: string, oid: number) => void;
}

interface Layout {
  readonly table: string;
  readonly parse: RowParser;
  readonly keyIndexes: readonly number[];
}

/** Type OIDs, each of which holds all values of those before it with the same text. */
const WIDENINGS = [
  [21, 23, 20], // smallint, integer, bigint
  [1043, 25], // varchar, text
];

/** `varchar` and `text` can replace each other without changing a value. */
function asText(type: number | undefined): number | undefined {
  return type === 1043 ? 25 : type;
}

/** Turns row messages into changes, using the table definitions that the server has sent. */
export class Relations {
  /** Replaced when columns change, because earlier positions refer to the old array. */
  tables: readonly TrackedTable[];
  readonly #slot: string;
  readonly #types: Types;
  readonly #baseTypes = new Map<number, number>();
  readonly #relations = new Map<number, Relation>();
  readonly #layouts = new Map<number, Layout>();
  /** The partitions without REPLICA IDENTITY FULL, and the columns that their old rows omit. */
  readonly #keyOnly = new Map<number, { root: number; omitted: ReadonlySet<string> }>();

  constructor({ slot, tables }: ChangesPosition, types: Types) {
    this.tables = tables;
    this.#slot = slot;
    this.#types = types;
  }

  defineType(oid: number, baseName: string): void {
    this.#baseTypes.set(oid, this.#types.oids.get(baseName) ?? oid);
  }

  define(relation: Relation): void {
    this.#relations.set(relation.oid, relation);
    this.#layouts.delete(relation.oid);
  }

  /** Records the columns that a later snapshot has delivered. */
  addColumns({ oid, types }: TrackedTable): void {
    this.tables = this.tables.map((table) =>
      table.oid === oid ? { ...table, types: { ...types, ...table.types } } : table,
    );
  }

  definePartition(root: number, { oid, columns, hasFullIdentity }: Relation): void {
    const table = this.tables.find((each) => each.oid === root);
    // Polling the catalog would miss a table that is attached and then detached again.
    const hidden = !table && this.tables.find((each) => each.oid === oid);
    if (hidden)
      throw positionLost(
        this.#slot,
        `the publication sends the changes of ${hidden.name} as those of its parent`,
      );
    if (table) this.#types.onPartition?.(table.name, oid);
    const omitted = columns.filter(({ isIdentity }) => !isIdentity).map(({ name }) => name);
    if (hasFullIdentity || omitted.length === 0) this.#keyOnly.delete(oid);
    else this.#keyOnly.set(oid, { root, omitted: new Set(omitted) });
  }

  /** Appends the changes of one message to `changes`, unless its table is not being read. */
  convert(message: RowMessage, timeMs: number, changes: PostgresChange[]): void {
    const { kind, oid, before } = message;
    const layout = this.#layouts.get(oid) ?? this.#createLayout(oid);
    if (!layout) return;
    const { table, parse, keyIndexes } = layout;
    if (kind === "insert") {
      changes.push({ table, op: "insert", row: parse(message.after), timeMs, isSnapshot: false });
      return;
    }
    if (!before || this.#isKeyOnly(oid, before)) {
      const reason = `a row of ${table} changed while its table or partition lacked REPLICA IDENTITY FULL`;
      throw positionLost(this.#slot, reason);
    }
    // The server omits an unchanged TOAST value from the new row.
    const after = message.after.map((text, at) => (text === undefined ? before[at] : text));
    if (kind === "update" && keyIndexes.every((at) => before[at] === after[at])) {
      changes.push({ table, op: "update", row: parse(after), timeMs, before: parse(before) });
      return;
    }
    changes.push({ table, op: "delete", row: parse(before), timeMs });
    if (kind === "update")
      changes.push({ table, op: "insert", row: parse(after), timeMs, isSnapshot: false });
  }

  /**
   * Whether an old row may hold only a partition's key. If just the root has REPLICA IDENTITY FULL,
   * the server pads that key with nulls and marks it as a whole row, so only the nulls reveal it.
   */
  #isKeyOnly(oid: number, before: Tuple): boolean {
    if (this.#keyOnly.size === 0) return false;
    const { columns } = this.#relations.get(oid) as Relation;
    return [...this.#keyOnly.values()].some(
      ({ root, omitted }) =>
        root === oid && columns.every(({ name }, at) => before[at] === null || !omitted.has(name)),
    );
  }

  /** The parsers must agree too: by default, an integer is a number and a bigint a string. */
  #keepsValues(from: number, to: number): boolean {
    if (from === to) return true;
    const { parserOf } = this.#types;
    const isWider = WIDENINGS.some(
      (all) => all.includes(from) && all.indexOf(to) > all.indexOf(from),
    );
    return isWider && isDeepStrictEqual(parserOf(from)("1"), parserOf(to)("1"));
  }

  /** Not done in `define`: the skipped part of a replay can contain outdated definitions. */
  #createLayout(oid: number): Layout | undefined {
    const table = this.tables.find((item) => item.oid === oid);
    if (!table) return undefined;
    const { columns } = this.#relations.get(oid) as Relation;
    const declared = this.#types.declared?.get(table.name);
    if (declared) return this.#createDeclaredLayout(table, columns, declared);
    for (const { name, type } of columns) {
      if (Object.hasOwn(table.types, name) && !this.#keepsValues(table.types[name] as number, type))
        throw positionLost(this.#slot, `the column ${name} of ${table.name} changed its type`);
    }
    const types = Object.fromEntries(columns.map(({ name, type }) => [name, type]));
    this.tables = this.tables.map((item) => (item === table ? { ...table, types } : item));
    const keyIndexes = table.key.map((key) => columns.findIndex(({ name }) => name === key));
    if (keyIndexes.includes(-1))
      throw positionLost(
        this.#slot,
        `a primary key column of ${table.name} was renamed or dropped`,
      );
    // Polling the catalog would miss a column that is renamed and then renamed back.
    for (const column of Object.keys(table.types).filter((name) => !Object.hasOwn(types, name)))
      this.#types.onMissed?.(table.name, `the column ${column} was renamed or dropped`);
    const parsers = columns.map(({ name, type }) => ({
      name,
      parse: this.#types.parserOf(this.#baseTypes.get(type) ?? type),
    }));
    const layout = { table: table.name, parse: rowParser(table.name, parsers), keyIndexes };
    this.#layouts.set(oid, layout);
    return layout;
  }

  #createDeclaredLayout(
    { oid, name: table, types }: TrackedTable,
    columns: Relation["columns"],
    declared: ReadonlyMap<string, ValueParser>,
  ): Layout {
    for (const column of declared.keys()) {
      if (
        columns.some(({ name, type }) => name === column && asText(type) === asText(types[column]))
      )
        continue;
      throw positionLost(this.#slot, `the column ${column} of ${table} was changed or dropped`);
    }
    const parsers = columns.map(({ name }) => ({ name, parse: declared.get(name) }));
    const layout = { table, parse: rowParser(table, parsers), keyIndexes: [] };
    this.#layouts.set(oid, layout);
    return layout;
  }
}
