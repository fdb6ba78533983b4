/**
 * Builds the triggers and the image table of a guarded table.
 *
 * An image is a row before (`old`) or after (`new`) a write. Images are stored in columns of the
 * original types, because JSON would not restore `bit` and `float` values exactly.
 *
 * The triggers' text is a stored format: a table whose triggers differ from it in more than
 * whitespace, case and hints counts as not guarded.
 */
import { createHash } from "node:crypto";
import {
  type Column,
  columnNamed,
  type KeyPart,
  literal,
  quoted,
  type Table,
  type Trigger,
  writableColumns,
} from "./catalog.ts";

export type WriteKind = "insert" | "update" | "delete";
export type Side = "old" | "new";

/** The columns that precede the row's own in an image table. */
export const IMAGE_KEY: readonly string[] = ["quorate_number", "quorate_side"];

const SIDES = { insert: ["new"], update: ["old", "new"], delete: ["old"] } as const;
/**
 * MySQL copies a timestamp through the session's local time, which shifts it in a repeated hour.
 * MariaDB does not, and ignores this hint.
 */
const IN_UTC = "/*+ set_var(time_zone = '+00:00') */";
/** A longer table name is shortened in derived names, which may have 64 characters. */
const MAX_STEM_LENGTH = 40;

/** Returns the name of the image table to which the triggers write. */
export function imageTableOf(table: string): string {
  return `quorate_undo_${stemOf(table)}`;
}

/**
 * Returns the name prefix of archives, which are image tables that have been replaced. They may
 * still hold undecided writes.
 */
export function archivePrefixOf(table: string): string {
  return `quorate_old_${digestOf(table)}_`;
}

/** Returns the name prefix of the archives of a table that was replaced or lost its triggers. */
export function detachedPrefixOf(table: string): string {
  return `${archivePrefixOf(table)}detached_`;
}

/** Returns whether a name is reserved for this package. */
export function isOwnName(name: string): boolean {
  return name.toLowerCase().startsWith("quorate_");
}

/** Returns the columns of an image table that hold the row. */
export function imageColumnsOf(images: Table): readonly Column[] {
  return images.columns.slice(IMAGE_KEY.length);
}

/** Returns whether `images` can hold any row of `table` unchanged. */
export function fitsRows(images: Table | undefined, table: Table): boolean {
  const stored = images ? imageColumnsOf(images) : [];
  const columns = writableColumns(table);
  const fits = (column: Column, image: Column | undefined): boolean =>
    image?.name === column.name &&
    hasSameType(image, column) &&
    (image.isNullable || !column.isNullable);
  return stored.length === columns.length && columns.every((each, at) => fits(each, stored[at]));
}

export function hasSameType(one: Column, other: Column): boolean {
  return one.type === other.type && one.collation === other.collation;
}

/** Returns whether a key's locks stay valid when its column changes from the type of `image`. */
export function hasSameLocks(column: Column, image: Column): boolean {
  const families = [/^(tiny|small|medium|big)?int$/, /char|text/, /varbinary|blob/, /enum/];
  const isSameFamily = families.some(
    (family) => family.test(column.dataType) && family.test(image.dataType),
  );
  const isZeroFilled = [column, image].some(({ type }) => type.endsWith("zerofill"));
  if (hasSameType(column, image)) return true;
  return isSameFamily && !isZeroFilled && column.collation === image.collation;
}

/** Returns an image's value in the collation that the table's column has now. */
export function inCollationOf({ collation }: Column, image: Column, side: Side): string {
  const value = `${side}.${quoted(image.name)}`;
  if (!collation || collation === image.collation) return value;
  return `convert(${value} using ${collation.split("_")[0]}) collate ${collation}`;
}

/** Triggers follow a renamed table, so a new table with the same name has none of them. */
export function hasAnyTrigger(table: Table, found: readonly Trigger[]): boolean {
  const names = triggersFor(table).map(({ name }) => name.toLowerCase());
  return found.some(({ name }) => names.includes(name.toLowerCase()));
}

/** Returns whether `found` contains the triggers that the table's columns and keys require. */
export function hasCurrentTriggers(table: Table, found: readonly Trigger[]): boolean {
  // The catalog garbles a name that contains a backtick.
  const isGarbled = table.columns.some(({ name }) => name.includes("`"));
  return triggersFor(table).every(({ name, body }) => {
    const trigger = found.find((each) => each.name.toLowerCase() === name.toLowerCase());
    return trigger && (isGarbled || normalized(trigger.body ?? body) === normalized(body));
  });
}

/** Returns whether the triggers are those of an earlier version, which had no `IN_UTC`. */
export function copiesInLocalTime(table: Table, found: readonly Trigger[]): boolean {
  return hasTimestamp(table) && found.some(({ body }) => body?.includes("set_var") === false);
}

/**
 * Returns the statements that create the image table. It is built under another name, so that an
 * interrupted attempt leaves nothing half done.
 *
 * @param archive The new name for the existing image table, if there is one.
 */
export function imageTableSql(table: Table, archive: string | undefined): readonly string[] {
  const images = quoted(imageTableOf(table.name));
  const draft = `quorate_new_${digestOf(table.name)}`;
  const columns = writableColumns(table).map(({ name }) => quoted(name));
  return [
    `drop table if exists ${draft}`,
    `create table ${draft} (
  quorate_number bigint, quorate_side enum('old', 'new'), primary key (quorate_number, quorate_side)
) engine = InnoDB as select 0 as quorate_number, 'old' as quorate_side, ${columns.join(", ")}
  from ${quoted(table.name)} where false`,
    `alter table ${draft}
  add foreign key (quorate_number) references quorate_undo (number) on delete cascade`,
    `rename table ${archive ? `${images} to ${archive}, ` : ""}${draft} to ${images}`,
  ];
}

/**
 * Returns the statements that replace this package's triggers among `found`. They replace one at a
 * time, so that an interrupted attempt does not look like a replaced table.
 */
export function triggerSql(table: Table, found: readonly Trigger[]): readonly string[] {
  const wanted = triggersFor(table);
  const stale = found.filter(
    ({ name }) => isOwnName(name) && !wanted.some((each) => each.name === name),
  );
  return [
    ...stale.map(dropTrigger),
    ...wanted.flatMap(({ name, event, body }) => [
      dropTrigger({ name }),
      `create trigger ${quoted(name)} after ${event} on ${quoted(table.name)} for each row ${body}`,
    ]),
  ];
}

/** Returns the statements that drop the table's triggers, even from a renamed predecessor. */
export function dropTriggersSql(table: Table): readonly string[] {
  return triggersFor(table).map(dropTrigger);
}

/**
 * Returns the statement that locks the rows in `images` by the table's present primary key, or
 * `undefined` if they lack one of its columns. Here `new` and `old` are only aliases, which the
 * functions that also write the triggers expect.
 */
export function relockSql(table: Table, images: Table): string | undefined {
  const parts = table.uniqueKeys.get("PRIMARY") ?? [];
  const values: string[] = [];
  for (const { column } of parts) {
    const image = columnNamed(imageColumnsOf(images), column.name);
    if (!image) return undefined;
    values.push(`${inCollationOf(column, image, "new")} as ${quoted(column.name)}`);
  }
  return `insert ignore into quorate_locks (id, branch)
    select ${lockId(table.name, "PRIMARY", parts, "old")}, u.branch
    from (select quorate_number, ${values.join(", ")} from ${quoted(images.name)} new) old
    straight_join quorate_undo u on u.number = old.quorate_number`;
}

function dropTrigger({ name }: Pick<Trigger, "name">): string {
  return `drop trigger if exists ${quoted(name)}`;
}

/**
 * The session variable `@quorate_branch` selects what a trigger does. In a branch it is the
 * branch's name, and the trigger locks the row and records its images. For any other writer it is
 * null, and the trigger only checks the locks. During an undo it is `undo`, and the trigger does
 * nothing.
 */
function triggersFor(table: Table): readonly Record<"name" | "event" | "body", string>[] {
  const columns = writableColumns(table).map(({ name }) => quoted(name));
  const images = quoted(imageTableOf(table.name));
  const hint = hasTimestamp(table) ? `${IN_UTC} ` : "";
  return (["insert", "update", "delete"] as const).map((event) => {
    const saves = SIDES[event].map((side) => {
      const values = columns.map((column) => `${side}.${column}`).join(", ");
      return `insert ${hint}into ${images} values (last_insert_id(), '${side}', ${values});`;
    });
    const body = `begin
      if not (@quorate_branch <=> 'undo') then
        ${locksFor(table, event).join("\n")}
        if @quorate_branch is not null then
          insert into quorate_undo (branch, relation, kind)
            values (@quorate_branch, ${literal(table.name)}, '${event}');
          ${saves.join("\n")}
        end if;
      end if;
    end`;
    return { name: `quorate_${stemOf(table.name)}_${event}`, event, body };
  });
}

/** Returns the calls that lock a row's primary key, and the unique values it takes or frees. */
function locksFor(table: Table, event: WriteKind): readonly string[] {
  return [...table.uniqueKeys].flatMap(([index, parts]) => {
    const lock = (side: Side): string => lockCall(table.name, index, parts, side);
    if (event === "insert") return [lock("new")];
    if (event === "delete") return [lock("old")];
    const same = parts.map(({ column }) => {
      return `old.${quoted(column.name)} <=> new.${quoted(column.name)}`;
    });
    const ifChanged = `if not (${same.join(" and ")}) then`;
    return index === "PRIMARY"
      ? [lock("old"), `${ifChanged} ${lock("new")} end if;`]
      : [`${ifChanged} ${lock("old")} ${lock("new")} end if;`];
  });
}

function lockCall(table: string, index: string, parts: readonly KeyPart[], side: Side): string {
  // A unique key that contains a null conflicts with no other row.
  const hasNoNull = parts.map(({ column }) => `${side}.${quoted(column.name)} is not null`);
  const id = lockId(table, index, parts, side);
  return `if ${hasNoNull.join(" and ")} then call quorate_lock(${literal(table)}, ${id}); end if;`;
}

function lockId(table: string, index: string, parts: readonly KeyPart[], side: Side): string {
  const values = parts.map(({ column, length }) => {
    const value = `${side}.${quoted(column.name)}`;
    return `hex(${canonical(column.dataType, length ? `left(${value}, ${length})` : value)})`;
  });
  const name = literal(table);
  const key = `hex(${name}), '${Buffer.from(index).toString("hex")}', ${values.join(", ")}`;
  return `unhex(sha2(concat_ws(' ', ${key}), 256))`;
}

/** Maps all values that a unique key treats as equal to the same string, in any session. */
function canonical(dataType: string, value: string): string {
  if (/char|text/.test(dataType)) return `weight_string(rtrim(${value}))`;
  if (/binary|blob/.test(dataType)) return value;
  return dataType === "timestamp" ? `unix_timestamp(${value})` : `cast(${value} as char)`;
}

function hasTimestamp(table: Table): boolean {
  return writableColumns(table).some(({ dataType }) => dataType === "timestamp");
}

/** Dumps and migration tools change whitespace and may drop comments. */
function normalized(body: string): string {
  return body.replaceAll(IN_UTC, "").replaceAll(/\s/g, "").toLowerCase();
}

/** MySQL may fail to store a trigger whose text has a backtick within a name. */
function stemOf(table: string): string {
  if (table.length <= MAX_STEM_LENGTH && !table.includes("`")) return table;
  return `${table.slice(0, 20).replaceAll("`", "_")}_${digestOf(table)}`;
}

function digestOf(table: string): string {
  return createHash("sha256").update(table).digest("hex").slice(0, 16);
}
