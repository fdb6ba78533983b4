/** A row that existed at the first start, or was inserted, updated or deleted since. */
export type PostgresRowChange<Table = string, Row = Record<string, unknown>> = {
  /** The table's name, as it is written in `tables`. */
  readonly table: Table;
  /** The whole row after an insert or update, or before a delete. */
  readonly row: Row;
  /** The server's time at the commit or the snapshot, in ms since 1970. */
  readonly timeMs: number;
} & (
  | { readonly op: "insert"; readonly isSnapshot: boolean }
  | {
      readonly op: "update";
      readonly before: Row;
      /** Set if the row is sent again after a migration. `before` is then without new columns. */
      readonly isSnapshot?: true;
    }
  | { readonly op: "delete" }
);

/** The removal of all rows of a table. It has no row, so code that overlooks it fails. */
export interface PostgresTruncation<Table = string> {
  readonly table: Table;
  readonly op: "truncate";
  readonly row?: undefined;
  /** The server's time at the commit, in ms since 1970. */
  readonly timeMs: number;
}

/**
 * A record of `postgresChanges`. `Tables` maps table names to row types, and comparing `table` or
 * `op` narrows the record. An update of the primary key is a delete followed by an insert.
 */
export type PostgresChange<
  Tables = Record<string, Record<string, unknown>>,
  Table extends keyof Tables = keyof Tables & string,
> = Table extends unknown
  ? PostgresRowChange<Table, Tables[Table]> | PostgresTruncation<Table>
  : never;
