/**
 * Undoes single writes to one table. Values move from the image table to the table inside the
 * server, so no driver or time zone converts them.
 */
import { messageOf } from "@quorate/runtime/options/internal";
import {
  type Column,
  columnNamed,
  type Db,
  type ForeignKey,
  isTable,
  primaryKeyOf,
  printed,
  quoted,
  type Table,
  type TableName,
  writableColumns,
} from "./catalog.ts";
import {
  hasSameLocks,
  hasSameType,
  imageColumnsOf,
  inCollationOf,
  isOwnName,
  type Side,
} from "./guard-sql.ts";
import { errorNumberOf, isConflict, rowsOf } from "./mysql-client.ts";
import { blocked, type Definition, type Write } from "./undo-definition.ts";

/** A column of the table, and the column of the image table with the same name. */
interface Pair {
  readonly column: Column;
  readonly image: Column;
}

const INVERSE = { insert: "delete", update: "update", delete: "insert" } as const;
/** The errors for a row that is still referenced, and for a missing parent row. */
const FOREIGN_KEY_ERRORS: readonly unknown[] = [1451, 1452];
/** Bytes or characters of each key column in a message. */
const MAX_PRINTED_LENGTH = 100;

/** Undoes one branch's writes to one table, inside the caller's transaction. */
export class TableUndo {
  readonly name: string;
  /** Tables whose rows a foreign key changes when a row of this table is updated or deleted. */
  readonly cascadesTo: readonly TableName[];
  readonly #db: Db;
  readonly #definition: Definition;
  readonly #pairs: readonly Pair[];
  /** Columns that exist only in the table. `#removed` has those that exist only in the images. */
  readonly #added: readonly Column[];
  readonly #removed: readonly Column[];
  /** Writes that were undone without the server's foreign key checks. */
  readonly #unchecked: Write[] = [];

  constructor(db: Db, definition: Definition) {
    const { table, images, foreignKeys } = definition;
    const stored = imageColumnsOf(images);
    this.name = table.name;
    this.cascadesTo = foreignKeys
      .filter(({ parent, cascades }) => cascades && isTable(parent, table.name))
      .map(({ child }) => child);
    this.#db = db;
    this.#definition = definition;
    this.#pairs = writableColumns(table).flatMap((column) => {
      const image = columnNamed(stored, column.name);
      return image ? [{ column, image }] : [];
    });
    this.#added = writableColumns(table).filter(({ name }) => !columnNamed(stored, name));
    this.#removed = stored.filter(({ name }) => !columnNamed(table.columns, name));
  }

  /**
   * Reverts a write. The branch's later writes must have been reverted.
   *
   * @throws {TransactionsError} `unsuitable` if the row cannot be restored exactly.
   */
  async undo(write: Write): Promise<void> {
    const { number, kind } = write;
    const obstacle = await this.#obstacleTo(write);
    if (obstacle) throw await this.#blocked(write, obstacle);
    // MariaDB passes a new `on update current_timestamp` to triggers even if it skips the update.
    const expected: readonly Side[] = kind === "update" ? ["new", "old"] : ["new"];
    if (kind !== "delete" && !(await this.#rowMatches(number, expected))) {
      throw await this.#blocked(
        write,
        "the row was changed or deleted without the triggers, for example by a cascade or a " +
          `schema change; restore the values that ${this.#imageName(number, "new")} holds`,
      );
    }
    // A generated column must get the value that the pool's sessions would compute.
    const needsLocalTime = dependsOnTimeZone(this.#definition.table);
    if (needsLocalTime) await this.#db.query("set time_zone = @quorate_zone");
    await this.#revert(write);
    if (needsLocalTime) await this.#db.query("set time_zone = '+00:00'");
    if (kind !== "insert" && !(await this.#rowMatches(number, ["old"]))) {
      throw await this.#blocked(
        write,
        `the table can no longer store the values that ${this.#imageName(number, "old")} ` +
          "holds; revert the change of its column types, or correct the saved values",
      );
    }
  }

  /**
   * Verifies the foreign keys that the server did not check. Call it after the last `undo`.
   *
   * @throws {TransactionsError} `unsuitable` if a row would be left without its parent.
   */
  async verifyForeignKeys(): Promise<void> {
    for (const write of this.#unchecked) {
      for (const key of this.#definition.foreignKeys) {
        const isParent = write.kind !== "delete" && isTable(key.parent, this.name);
        const isChild = write.kind !== "insert" && isTable(key.child, this.name);
        if (isParent && (await this.#hasOrphan(write, key, "parent"))) {
          const problem = `rows of ${printed(key.child)} refer to it by ${printed(key.name)}`;
          throw await this.#blocked(write, `${problem}; delete them or change their reference`);
        }
        if (isChild && (await this.#hasOrphan(write, key, "child"))) {
          const problem = `the row of ${printed(key.parent)} that it referred to is missing`;
          throw await this.#blocked(write, `${problem} (${printed(key.name)}); insert that row`);
        }
      }
    }
  }

  /** Returns why a change of the schema prevents the undo, if it does. */
  async #obstacleTo(write: Write): Promise<string | undefined> {
    const { table, images, triggers } = this.#definition;
    const list = (named: readonly { readonly name: string }[]): string =>
      named.map(({ name }) => printed(name)).join(", ");
    const others = triggers.filter(
      ({ name, event }) => event === INVERSE[write.kind] && !isOwnName(name),
    );
    if (others.length > 0) return `the undo would fire other triggers; drop ${list(others)}`;
    const key = primaryKeyOf(table);
    const isKeySaved = key.length > 0 && this.#keyPairs().length === key.length;
    const mayBeRenamed = this.#added.length > 0 && this.#removed.length > 0;
    if (mayBeRenamed && (!isKeySaved || (await this.#needsRemoved(write)))) {
      return (
        `the table has lost the columns ${list(this.#removed)} and gained ${list(this.#added)}, ` +
        `which may be a rename; rename or drop the same columns in ${printed(images.name)}`
      );
    }
    if (!isKeySaved) return "the table's primary key was dropped or has new columns; restore it";
    const unlocked = this.#keyPairs().find(({ column, image }) => !hasSameLocks(column, image));
    if (unlocked) {
      return (
        `the key column ${printed(unlocked.column.name)} has a new type or collation, which ` +
        "released the branch's locks; if no one else has written its rows, convert the column " +
        `in the same way in ${printed(images.name)}`
      );
    }
    const shifted = this.#pairs.find(({ column, image }) => isInstant(column) !== isInstant(image));
    if (!shifted) return undefined;
    return (
      `the column ${printed(shifted.column.name)} was converted to or from timestamp, which ` +
      `depends on a time zone; convert it in the same way in ${printed(images.name)}`
    );
  }

  /** Returns whether undoing `write` would have to restore a column that no longer exists. */
  async #needsRemoved({ number, kind }: Write): Promise<boolean> {
    if (kind !== "update") return kind === "delete";
    const same = this.#removed.map((image) => isEqual({ column: image, image }, "new", "old"));
    return !(await this.#exists(`${this.#image("new")}, ${this.#image("old")}
      where ${isImage("new", number)} and ${isImage("old", number)} and ${same.join(" and ")}`));
  }

  /**
   * Returns whether each column of the row equals its value in one of the images in `sides`. Finds
   * and locks the row by the key of the first image.
   */
  #rowMatches(number: number, sides: readonly Side[]): Promise<boolean> {
    const same = this.#pairs.map(
      (pair) => `(${sides.map((side) => isEqual(pair, "t", side)).join(" or ")})`,
    );
    return this.#exists(`${this.#joined(number, sides)} where ${same.join(" and ")}`, "for update");
  }

  /**
   * Foreign key checks are turned off, and verified later, in two cases. A cascade must not reach
   * another writer's rows. And the server rejects some steps that lead to a valid result, such as
   * deleting a row that refers to itself.
   */
  async #revert(write: Write): Promise<void> {
    const sql = this.#inverseOf(write);
    const report = async (error: unknown): Promise<never> => {
      if (errorNumberOf(error) === undefined || isConflict(error)) throw error;
      const problem = `the server rejected it with ${printed(messageOf(error))}`;
      throw await this.#blocked(write, `${problem}; remove the cause`, error);
    };
    if (this.cascadesTo.length === 0 || write.kind === "delete") {
      try {
        await rowsOf(this.#db, sql);
        return;
      } catch (error) {
        if (!this.#violatesKnownKey(error)) await report(error);
      }
    }
    this.#unchecked.push(write);
    await this.#db.query("set foreign_key_checks = 0");
    await rowsOf(this.#db, sql).catch(report);
    await this.#db.query("set foreign_key_checks = 1");
  }

  #violatesKnownKey(error: unknown): boolean {
    if (!FOREIGN_KEY_ERRORS.includes(errorNumberOf(error))) return false;
    const message = messageOf(error);
    return this.#definition.foreignKeys.some(({ name }) => message.includes(quoted(name)));
  }

  #inverseOf({ number, kind }: Write): string {
    const names = this.#pairs.map(({ column }) => quoted(column.name));
    if (kind === "insert") return `delete t from ${this.#joined(number, ["new"])}`;
    if (kind === "delete") {
      return `insert into ${quoted(this.name)} (${names.join(", ")})
        select ${names.join(", ")} from ${this.#image("old")} where ${isImage("old", number)}`;
    }
    // Assigning every column suppresses `on update current_timestamp`.
    const assignments = [
      ...names.map((name) => `t.${name} = old.${name}`),
      ...this.#added.map(({ name }) => `t.${quoted(name)} = t.${quoted(name)}`),
    ];
    return `update ${this.#joined(number, ["new", "old"])} set ${assignments.join(", ")}`;
  }

  /**
   * Returns whether a child row has no parent, among the rows with the values that the undo has
   * removed from the parent or restored in the child.
   *
   * @param role This table's role in `key`.
   */
  async #hasOrphan(write: Write, key: ForeignKey, role: "parent" | "child"): Promise<boolean> {
    const side = role === "parent" ? "new" : "old";
    const matches: string[] = [];
    for (const names of key.columns) {
      const pair = this.#pairs.find(({ column }) => columnNamed([column], names[role]));
      if (!pair && role === "child" && columnNamed(this.#added, names.child)) return false;
      if (!pair) {
        const problem = `the foreign key ${printed(key.name)} uses a generated or new column`;
        throw await this.#blocked(write, `${problem}; drop the key until the undo has finished`);
      }
      matches.push(`c.${quoted(names.child)} = ${inCollationOf(pair.column, pair.image, side)}`);
    }
    const qualified = ({ database, table }: TableName) => `${quoted(database)}.${quoted(table)}`;
    const links = key.columns.map(
      ({ child, parent }) => `p.${quoted(parent)} = c.${quoted(child)}`,
    );
    const noParent = key.columns.map(({ parent }) => `p.${quoted(parent)} is null`);
    const orphans = `${this.#image(side)}
      straight_join ${qualified(key.child)} c on ${matches.join(" and ")}
      left join ${qualified(key.parent)} p on ${links.join(" and ")}
      where ${isImage(side, write.number)} and ${noParent.join(" and ")}`;
    return this.#exists(orphans, "lock in share mode").catch(async (error: unknown) => {
      if (errorNumberOf(error) === undefined || isConflict(error)) throw error;
      const problem = `checking ${printed(key.name)} failed with ${printed(messageOf(error))}`;
      throw await this.#blocked(write, `${problem}; grant this user SELECT on both tables`, error);
    });
  }

  /** Joins the images of `sides` with the row, as `t`, that has the key of the first side. */
  #joined(number: number, sides: readonly Side[]): string {
    const [keySide = "new"] = sides;
    const hasKey = this.#keyPairs().map(
      ({ column, image }) => `t.${quoted(column.name)} = ${keySide}.${quoted(image.name)}`,
    );
    const conditions = [...sides.map((side) => isImage(side, number)), ...hasKey];
    return `${sides.map((side) => this.#image(side)).join(" join ")}
      straight_join ${quoted(this.name)} t on ${conditions.join(" and ")}`;
  }

  #keyPairs(): readonly Pair[] {
    const key = primaryKeyOf(this.#definition.table);
    return this.#pairs.filter(({ column }) => key.includes(column));
  }

  #image(side: Side): string {
    return `${quoted(this.#definition.images.name)} ${side}`;
  }

  #imageName(number: number, side: Side): string {
    return `${printed(this.#definition.images.name)} (quorate_number ${number}, side ${side})`;
  }

  async #exists(source: string, locking = ""): Promise<boolean> {
    return (await rowsOf(this.#db, `select 1 from ${source} limit 1 ${locking}`)).length > 0;
  }

  async #blocked({ number, kind }: Write, problem: string, cause?: unknown): Promise<Error> {
    const { table, images } = this.#definition;
    const saved = this.#keyPairs().map(({ image }) => image);
    // After a change of the key, its former columns are among those that the table has lost.
    const isComplete = saved.length > 0 && saved.length === primaryKeyOf(table).length;
    const columns = isComplete ? saved : [...saved, ...this.#removed];
    const values = columns.map((column, at) => `${printable(column)} as v${at}`);
    const [row = {}] = await rowsOf(
      this.#db,
      `select ${["1", ...values].join(", ")} from ${quoted(images.name)}
       where quorate_number = ${number} order by quorate_side desc limit 1`,
    );
    const key = columns.map(({ name }, at) => `${name}=${String(row[`v${at}`])}`).join(", ");
    const which = key ? printed(key) : `saved in ${printed(images.name)} as number ${number}`;
    return blocked(`the ${kind} of the row ${which} in ${printed(this.name)}`, problem, cause);
  }
}

function isImage(side: Side, number: number): string {
  return `${side}.quorate_number = ${number} and ${side}.quorate_side = '${side}'`;
}

/** Compares exactly. `<=>` alone would ignore case, trailing spaces and a repeated local hour. */
function isEqual({ column, image }: Pair, row: string, side: Side): string {
  const compare = (form: (value: string) => string): string =>
    `${form(`${row}.${quoted(column.name)}`)} <=> ${form(`${side}.${quoted(image.name)}`)}`;
  if (isInstant(column)) return compare((value) => `unix_timestamp(${value})`);
  if (binaryWidthOf(column) > binaryWidthOf(image)) {
    // The server pads the values of a widened column with zero bytes.
    return compare((value) => `cast(${value} as binary(${binaryWidthOf(column)}))`);
  }
  if (!isText(column) && !isText(image)) return compare((value) => value);
  if (hasSameType(column, image)) return compare((value) => `cast(${value} as binary)`);
  return compare((value) => `cast(convert(${value} using utf8mb4) as binary)`);
}

/** Returns the length of a `binary` column, and `NaN` for any other type. */
function binaryWidthOf({ type }: Column): number {
  return Number(/^binary\((\d+)\)/.exec(type)?.[1]);
}

function printable({ name, dataType }: Column): string {
  const value = quoted(name);
  return /binary|blob|bit/.test(dataType)
    ? `concat('0x', left(hex(${value}), ${2 * MAX_PRINTED_LENGTH}))`
    : `left(convert(${value} using utf8mb4), ${MAX_PRINTED_LENGTH})`;
}

function dependsOnTimeZone({ columns }: Table): boolean {
  const instants = columns.filter(isInstant).map(({ name }) => quoted(name));
  return columns.some(({ expression }) => instants.some((name) => expression.includes(name)));
}

function isInstant({ dataType }: Column): boolean {
  return dataType === "timestamp";
}

function isText({ collation, dataType }: Column): boolean {
  return collation !== undefined || dataType === "json";
}
