import { PUBLISHED_PARENT } from "../../connectors/postgres/changes/publication.ts";
import { quoteText } from "../../connectors/postgres/quote-text.ts";
import type { Session } from "../../connectors/postgres/changes/session.ts";
import type { ViewsSettings } from "../definition/views-options.ts";

/** SQL for whether the column of a `pg_attribute` row has no NULL. Old rows escape `NOT VALID`. */
export const HAS_NO_NULL = `(attnotnull AND NOT EXISTS (SELECT FROM pg_constraint
  WHERE conrelid = attrelid AND contype = 'n' AND conkey = ARRAY[attnum] AND NOT convalidated))`;

interface Fact {
  /** The input or output, as the program names it. */
  readonly name: string;
  readonly fact: string;
  /** Whether it can appear without changing a row. */
  readonly isHarmless: boolean;
}

/**
 * Detects every command that can change the rows of an input or output without a replication
 * message. It describes the catalog as a set of facts: a change is a fact that has disappeared, or
 * a new one that is not harmless. In doubt it reports a change, as for `VACUUM FULL`. It takes no
 * lock on the tables.
 */
export class SchemaWatch {
  readonly #query: string;
  #digest = "";
  #facts: ReadonlyMap<string, Fact> | undefined;
  /** By table, the facts that the rows since the last check rely on. */
  readonly #used = new Map<string, Set<string>>();

  constructor(settings: ViewsSettings) {
    this.#query = factsQuery(settings);
    for (const name of settings.tables.keys()) this.#used.set(name, new Set());
  }

  /**
   * Records that a row has this enum label, or came from the partition with this OID. The next
   * check requires that it still exists. Otherwise, a label or partition that is added, used, and
   * then renamed or dropped between two checks would go unnoticed.
   */
  use(table: string, labelOrOid: string): void {
    this.#used.get(table)!.add(labelOrOid);
  }

  /** Returns a table that has changed since the previous call. */
  async changedTable(sql: Session): Promise<string | undefined> {
    const required = [...this.#used].flatMap(([name, facts]) =>
      Array.from(facts, (fact) => ({ name, fact })),
    );
    for (const facts of this.#used.values()) facts.clear();
    const query = { name: "schema facts", text: this.#query, values: [this.#digest] };
    const [changed] = (await sql.query<"digest" | "facts">(query)).rows;
    let added: Fact | undefined;
    if (changed) {
      const earlier = this.#facts;
      const facts = JSON.parse(changed.facts) as Fact[];
      added = facts.find((each) => !each.isHarmless && earlier && !earlier.has(idOf(each)));
      for (const fact of earlier?.values() ?? []) required.push(fact);
      this.#digest = changed.digest;
      this.#facts = new Map(facts.map((each) => [idOf(each), each]));
    }
    return (added ?? required.find((each) => !this.#facts!.has(idOf(each))))?.name;
  }
}

function idOf({ name, fact }: Omit<Fact, "isHarmless">): string {
  return `${name}\0${fact}`;
}

/** Returns no row if the digest of the facts equals the parameter. Outputs have no `columns`. */
function factsQuery({ tables, outputs, publication }: ViewsSettings): string {
  const watched = [
    ...[...tables].map(([name, kinds]) => {
      const columns = Object.keys(kinds);
      return { name, columns, nullable: columns.filter((each) => kinds[each]!.endsWith("?")) };
    }),
    ...outputs.map(({ table }) => ({ name: table })),
  ];
  return `
    WITH RECURSIVE watched AS (
      SELECT *, to_regclass(name)::oid AS root
      FROM json_to_recordset(${quoteText(JSON.stringify(watched))})
        given (name text, columns name[], nullable name[])),
    parts (name, is_input, relid, linked_by) AS (
      SELECT name, columns IS NOT NULL, inhrelid, i.xmin::text
        FROM watched JOIN pg_inherits i ON inhparent = root
      UNION ALL SELECT name, is_input, inhrelid, i.xmin::text
        FROM parts JOIN pg_inherits i ON inhparent = relid),
    attributes AS (
      SELECT name, columns IS NOT NULL AS is_input, attname = ANY(nullable) AS is_nullable,
        attnum, attname, atttypid, atttypmod, attcollation, attnotnull, ${HAS_NO_NULL} AS has_no_null
      FROM watched JOIN pg_attribute ON attrelid = root
      WHERE attnum > 0 AND NOT attisdropped AND (columns IS NULL OR attname = ANY(columns))),
    types (name, is_input, is_element, type) AS (
      SELECT name, is_input, false, atttypid FROM attributes
      UNION SELECT name, is_input, is_element OR typtype <> 'd', greatest(typbasetype, typelem)
        FROM types JOIN pg_type t ON t.oid = type WHERE greatest(typbasetype, typelem) > 0),
    facts (name, fact, "isHarmless") AS NOT MATERIALIZED (
      SELECT name, concat_ws('/', 'table', c.oid, relnamespace, relfilenode, (${MEMBERSHIP}
          WHERE pubname = ${quoteText(publication)})), false
        FROM watched LEFT JOIN pg_class c ON c.oid = root
      UNION ALL SELECT name, concat_ws('/', 'partition', relid, linked_by, relfilenode), ${WAS_CREATED_EMPTY}
        FROM parts JOIN pg_class c ON c.oid = relid
      UNION ALL SELECT name, relid::text, true FROM parts
      UNION ALL SELECT name, concat_ws('/', 'column', attnum, attname, attcollation,
          CASE WHEN NOT is_input THEN concat_ws('/', atttypid, atttypmod, attnotnull)
            ELSE concat_ws('/', nullif(nullif(atttypid, 'varchar'::regtype), 'text'::regtype),
              has_no_null OR is_nullable) END), NOT is_input
        FROM attributes
      UNION ALL SELECT name, unnest(ARRAY[enumlabel::text, concat_ws('/', 'label', e.oid, enumlabel)]),
          NOT (is_input AND is_element)
        FROM types JOIN pg_enum e ON enumtypid = type)
    SELECT digest, (SELECT json_agg(facts) FROM facts) AS facts
    FROM (SELECT md5(string_agg(name || fact, ',' ORDER BY name, fact COLLATE "C")) AS digest FROM facts) whole
    WHERE digest <> $1`;
}

const MEMBERSHIP = `SELECT (p.xmin, ${PUBLISHED_PARENT},
    (SELECT oid FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = c.oid),
    (SELECT oid FROM pg_publication_namespace WHERE pnpubid = p.oid AND pnnspid = c.relnamespace))
  FROM pg_publication p`;

/**
 * Whether all rows of the partition `c` have had a replication message. `PARTITION OF` creates it
 * and its link in one transaction. So can `ATTACH`, but that updates every column, which then no
 * longer dates from the command that created the row type. A truncation or rewrite gives the
 * partition a file whose number is not its OID.
 */
const WAS_CREATED_EMPTY = `relispartition AND relpersistence = 'p'
  AND (relkind = 'p' OR relfilenode = c.oid AND (relreplident = 'f' OR NOT is_input))
  AND EXISTS (SELECT FROM pg_type t JOIN pg_attribute a ON a.xmin = t.xmin AND a.cmin = t.cmin
    WHERE t.oid = reltype AND t.xmin::text = linked_by
      AND attrelid = c.oid AND attnum > 0 AND NOT attisdropped)`;
