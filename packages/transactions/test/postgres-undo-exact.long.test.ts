import { execFileSync } from "node:child_process";
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import pg from "pg";
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from "vitest";
import { guardTable, postgresUndo, UNDO_SCHEMA } from "../src/index.ts";
import { DECISIONS_TABLE } from "../src/postgres/postgres-decisions.ts";
import { OUTBOX_TABLE } from "../src/postgres/postgres-outbox.ts";

const ODD = `"we $guard$ ird"."100% ""T"" $$"`;

/** Cascades, partitions, inheritance, odd names, and types that JSON or a setting could change. */
const SCHEMA = String.raw`
create extension hstore; create extension citext;
create type mood as enum ('good', 'bad');
create table people (id int primary key, mail text unique, name text not null default 'nobody',
  boss int references people on delete set null on update cascade);
create table things (
  id bigint generated always as identity primary key,
  owner int references people on delete cascade on update cascade,
  price numeric not null default 1.50, weight float8, at timestamptz, day date, span interval,
  bytes bytea, tags text[], data jsonb, raw json, feels mood, t date, pairs hstore, grid int[],
  docs jsonb[], cash money, twice numeric generated always as (price * 2) stored);
create table parts (thing bigint references things on delete cascade, place int,
  primary key (thing, place));
create table letters (id serial primary key,
  mail text references people (mail) on delete cascade on update cascade);
create table rings (id int primary key, next int not null references rings on delete cascade
  on update cascade);
create table seats (id int primary key deferrable, place int unique deferrable, rank int unique);
create table events (id int, region int, owner int references people on delete set null
  on update set null, primary key (id, region)) partition by list (region);
create table events_0 partition of events for values in (0);
create table marks (id int primary key, event int, region int,
  foreign key (event, region) references events on delete cascade on update cascade);
create table animals (id int primary key, name text);
create table birds (wings int, primary key (id)) inherits (animals);
create schema "we $guard$ ird";
create table ${ODD} ("k'%s" citext primary key, "c" text, "value" text, "a,""b" point);`;

/** Attached after its parent was guarded, with the columns in another order. */
const LATER = `create table events_1 (owner int, region int not null, id int not null);
alter table events attach partition events_1 for values in (1)`;

const ROWS = String.raw`
insert into people select g, 'p' || g, 'name ' || g, greatest(g / 2, 1)
from generate_series(1, 8) g;
insert into things (owner, price, weight, at, day, span, bytes, tags, data, raw, feels, t, pairs,
  grid, docs, cash)
select 1 + g % 8, g + 0.10, g / 3.0::float8, timestamptz '2026-03-01 12:00:00.123456+05',
  '2026-02-03', interval '-1 month -2 days +03:04:05.678901', '\xdeadbeef',
  array['a', null, 'b"c,\', ''], case when g % 2 = 0 then 'null'::jsonb else '{"n": 1.10}' end,
  case when g % 2 = 0 then 'null'::json else '{"b" : 1,  "a":2}' end, 'good', '2020-01-02',
  'a=>b, c=>NULL', '[0:1]={5,6}', array['[1,2]'::jsonb, '[3,4]'], 12.34
from generate_series(1, 8) g;
insert into parts select id, g from things, generate_series(1, 2) g;
insert into letters (mail) select mail from people where id % 2 = 0;
insert into rings values (1, 2), (2, 3), (3, 1), (4, 4), (5, 4);
insert into seats select g, g, g from generate_series(1, 4) g;
insert into events select g, g % 2, g from generate_series(1, 8) g;
insert into marks select id, id, region from events where id <= 4;
insert into animals values (1, 'cat'), (2, '');
insert into birds values (1, 'owl', 2), (3, null, 2);
insert into ${ODD} values ('a', '(,")', '\', '(0.1,0.2)'), ('b', '', null, null)`;

const TABLES = "people things parts letters rings seats events marks animals birds".split(" ");
TABLES.push(ODD);

function randomWrite(random: Random): string {
  const id = integerBetween(random, 1, 9);
  const thing = `(select id from things order by id offset ${id % 8} limit 1)`;
  return pick(random, [
    `insert into people values (${100 + id}, 'new ${id}', 'new', ${100 + id})`,
    `insert into people values (${id}, 'p${id}') on conflict (id) do update set name = 'upserted'`,
    `delete from people where id = ${id}; insert into people values (${200 + id}, 'p${id}');
      insert into letters (mail) values ('p${id}')`,
    `update people set name = name || '!' where id <= ${id}`,
    `update people set mail = mail || '.' where id >= ${id}`,
    `update people set id = id + 1000 where id = ${id}`,
    `update people set id = id + 2000, mail = 'moved' || id where id <= ${id}`,
    `delete from people where id = ${id}`,
    `delete from people where id >= ${id}`,
    `insert into things (owner, price) select id, 9.990 from people limit 2`,
    `update things set price = price * 1.0, weight = weight / 7, at = at + interval '1 us'
      where id >= ${thing}`,
    `update things set tags = tags || array['x'], raw = null, data = null, grid[-1] = 1,
      pairs = pairs || 'x=>y', docs = '{}' where id = ${thing}`,
    `update things set feels = 'bad', span = -span, day = day + 1, data = '{"n": 1e400}'`,
    `delete from things where id = ${thing}`,
    `update parts set place = place - 1`,
    `delete from rings where id = ${id}`,
    `update rings set id = id + 10 where id <= ${id}`,
    `insert into rings values (${20 + id}, ${30 + id}), (${30 + id}, ${20 + id})`,
    `update seats set place = 5 - place, id = id + 1`,
    `update seats set rank = 0 where rank = 1; update seats set rank = 1 where rank = 2;
      update seats set rank = 2 where rank = 0`,
    `update events set region = 1 - region where id <= ${id}`,
    `delete from events where id = ${id}`,
    `insert into events values (${50 + id}, ${id % 2}, ${id})`,
    `update animals set name = 'renamed' where id <= ${id}`,
    `delete from only animals where id = ${id % 3}`,
    `delete from animals where id = ${id % 4}`,
    `update ${ODD} set "k'%s" = upper("k'%s"), c = value`,
    `delete from ${ODD}`,
    `set local datestyle = 'SQL, DMY'; set local extra_float_digits = -5;
      set local intervalstyle = sql_standard; set local timezone = 'Asia/Tokyo';
      set local bytea_output = escape`,
  ]);
}

describe.skipIf(noPostgres)("an undo restores exactly, or stops", { timeout: 120_000 }, () => {
  let server: StartedServer;
  let admin: pg.Pool;
  let count = 0;

  const connect = (database: string, options: pg.PoolConfig = {}) =>
    new pg.Pool({
      host: "127.0.0.1",
      port: server.port,
      user: "postgres",
      database,
      ...options,
    }).on("error", () => {});

  beforeAll(async () => {
    server = await startPostgres();
    admin = connect("postgres");
  });

  afterAll(async () => {
    await admin.end();
    await server.stop();
  });

  /** Creates a database, guards the tables, and returns functions that run branches in it. */
  async function create(schema: string, tables: readonly string[] = []) {
    const database = `test_${++count}`;
    await admin.query(`create database ${database}`);
    const pool = connect(database);
    onTestFinished(() => pool.end());
    await pool.query(schema);
    const participant = postgresUndo(pool);
    for (const table of tables) await participant.guard(table);
    const prepare = async (...statements: readonly string[]) => {
      const name = `branch-${++count}`;
      const branch = await participant.begin(name);
      try {
        const db = participant.handle((work) => work(branch));
        for (const statement of statements) await db.query(statement);
        await branch.prepare();
      } finally {
        await branch.rollback();
      }
      return { name, undo: () => participant.finish(name, "abort") };
    };
    const rows = async (...names: readonly string[]) => {
      const each = names.map(
        (name) => `select tableoid::regclass || (whole.*)::text as row from ${name} whole`,
      );
      const result = await pool.query(`${each.join(" union all ")} order by 1`);
      return result.rows.map(({ row }) => row as string);
    };
    return { database, pool, participant, prepare, rows };
  }

  /** A statement that violates a constraint is skipped. */
  const tolerant = (statement: string) =>
    `do $any$ begin ${statement};
      exception when integrity_constraint_violation then null; end $any$`;

  it("after random writes, renames and added columns", async () => {
    const { pool, prepare, rows } = await create(SCHEMA, TABLES);
    await pool.query(`${LATER}; ${ROWS}`);
    const before = await rows(...TABLES);
    const random = seededRandom("undo");
    const migrations = [
      ["", ""],
      ["", ""],
      ["alter table things add note text default 'x'", "alter table things drop note"],
      ["alter table people rename id to pk", "alter table people rename pk to id"],
      ["alter table things rename to goods", "alter table goods rename to things"],
      ["alter table events add n int not null default 1", "alter table events drop n"],
      [`alter table ${ODD} add n int`, `alter table ${ODD} drop n`],
    ] as const;
    for (let round = 0; round < 60; round++) {
      const writes = Array.from({ length: integerBetween(random, 1, 6) }, () =>
        randomWrite(random),
      );
      const [migrate, revert] = pick(random, migrations);
      const history = [...writes, migrate].join(";\n");
      const { undo } = await prepare(...writes.map(tolerant));
      await pool.query(migrate);
      expect(await undo().catch(String), history).toBeUndefined();
      await pool.query(revert);
      expect(await rows(...TABLES), history).toEqual(before);
    }
    expect(await rows("quorate_undo", "quorate_locks")).toEqual([]);
  });

  it("and keeps every write that another session commits before it", async () => {
    const ours = await create(SCHEMA, TABLES);
    await ours.pool.query(`${LATER}; ${ROWS}; create table notes (id serial primary key,
      person int references people on delete cascade on update set null); ${guardTable("notes")}`);
    const random = seededRandom("others");
    const before = await ours.rows(...TABLES);
    let stopped = 0;
    for (let round = 0; round < 30; round++) {
      const added = `insert into people values (${300 + round})`;
      const { undo } = await ours.prepare(tolerant(randomWrite(random)), added);
      await ours.pool.query(
        `insert into notes (person) select id from people order by id desc offset $1 limit 2`,
        [integerBetween(random, 0, 3)],
      );
      const notes = await ours.rows("notes");
      await undo().catch((error: Error) => {
        expect(error.message).toMatch(/a row of notes refers to the key \(id\)=\(\d+\) of people/);
        stopped++;
      });
      expect(await ours.rows("notes")).toEqual(notes);
      await ours.pool.query("delete from notes");
      await undo();
      expect(await ours.rows(...TABLES)).toEqual(before);
    }
    expect(stopped).toBeGreaterThan(0);
  });

  it("when another session adds a reference while the undo is starting", async () => {
    const { pool, prepare, rows } = await create(
      `create table folders (id int primary key);
       create table files (id int primary key, folder int references folders on delete cascade)`,
      ["folders"],
    );
    const { undo } = await prepare("insert into folders values (2)");
    const other = await pool.connect();
    await other.query("begin; insert into files values (1, 2)");
    const outcome = undo().catch((error: unknown) => error);
    const waiting = "select from pg_stat_activity where wait_event_type = 'Lock'";
    await vi.waitUntil(async () => (await admin.query(waiting)).rowCount, 60_000);
    await other.query("commit");
    other.release();
    expect(await outcome).toMatchObject({ name: "TransactionsError" });
    await expect(undo()).rejects.toThrow(/files refers to the key \(id\)=\(2\) of folders.*force/);
    expect(await rows("files", "folders")).toEqual(["files(1,2)", "folders(2)"]);
  });

  it("after a migration, or names the column that prevents it", async () => {
    const { pool, prepare, rows } = await create("", []);
    const outcomes = {
      "drop a": ["(1,10)", "(2,20)"],
      "rename n to m": ['(1,"x,""y",10)', "(2,,20)"],
      "alter n type bigint, alter id type bigint": ['(1,"x,""y",10)', "(2,,20)"],
      "drop a, add b int default 7": ["(1,10,7)", "(2,20,7)"],
      "alter n type text using n * 100": /column n of t\d+ was changed from integer to text/,
      "alter n type bigint using n * 100": /t\d+ with the key \(id\)=\(1\) was changed/,
      "drop n, add n int": /column n of t\d+ was replaced/,
      "add check (n <> 20)": /violates check constraint/,
    };
    for (const [migration, outcome] of Object.entries(outcomes)) {
      const table = `t${++count}`;
      await pool.query(`create table ${table} (id int primary key, a text, n int);
        insert into ${table} values (1, 'x,"y', 10), (2, null, 20);
        ${UNDO_SCHEMA}; ${guardTable(table)}`);
      const { undo } = await prepare(`update ${table} set n = 11 where id = 1;
        delete from ${table} where id = 2; insert into ${table} values (3, 'new', 30)`);
      await pool.query(`alter table ${table} ${migration}`);
      const migrated = await rows(table);
      await expect(pool.query(`delete from ${table}`)).rejects.toMatchObject({ code: "55P03" });
      if (outcome instanceof RegExp) await expect(undo(), migration).rejects.toThrow(outcome);
      else await undo();
      const expected = outcome instanceof RegExp ? migrated : outcome.map((row) => table + row);
      expect(await rows(table), migration).toEqual(expected);
    }
  });

  it("stops if a narrower type would round or truncate a logged value", async () => {
    const { pool, participant, prepare, rows } = await create("");
    for (const [wide, narrow, value, write] of [
      ["numeric(10,4)", "numeric(10,2)", "1.2345", "update % set v = 5"],
      ["timestamp(6)", "timestamp(0)", "2020-01-01 23:59:59.9", "update % set v = '2021-01-01'"],
      ["text", "varchar(3)", "ab    ", "delete from %"],
      ["numeric(10,4)[]", "numeric(10,2)[]", "{1.2345}", "delete from %"],
    ] as const) {
      const table = `t${++count}`;
      await pool.query(`create table ${table} (id int primary key, gone int, v ${wide});
        insert into ${table} values (1, null, '${value}')`);
      await participant.guard(table);
      const before = (await rows(table)).map((row) => row.replace(",,", ","));
      const { undo } = await prepare(write.replace("%", table));
      await pool.query(`alter table ${table} drop gone, alter v type ${narrow}`);
      await expect(undo(), narrow).rejects.toThrow(`the type of column v of ${table} no longer`);
      await pool.query(`alter table ${table} alter v type ${wide}`);
      await undo();
      expect(await rows(table)).toEqual(before);
    }
  });

  it("because Quorate's own tables cannot be guarded", async () => {
    const { participant } = await create(`${DECISIONS_TABLE}; ${OUTBOX_TABLE}`);
    for (const name of ["actions", "decisions", "locks", "outbox", "undo"]) {
      await expect(participant.guard(`public.quorate_${name}`)).rejects.toMatchObject({
        code: "unsuitable",
        message: expect.stringContaining(`quorate_${name} belongs to Quorate`),
      });
    }
  });

  it("because a branch cannot replace a row that violates a NOT VALID check", async () => {
    const { prepare, rows } = await create(
      `create table items (id int primary key, n int);
       insert into items values (1, 10), (2, 20), (3, null);
       alter table items add constraint large check (n > 15) not valid,
         add check (items::text <> '') not valid, add check (tableoid <> 0) not valid`,
      ["items"],
    );
    for (const write of ["update items set n = 50", "delete from items where id = 1"]) {
      await expect(prepare(write)).rejects.toThrow("violated the NOT VALID constraint large");
    }
    const { undo } = await prepare("delete from items where id > 1; insert into items values (4)");
    await undo();
    expect(await rows("items")).toEqual(["items(1,10)", "items(2,20)", "items(3,)"]);
  });

  it("stops at a NOT VALID foreign key until the missing row exists", async () => {
    const { pool, prepare, rows } = await create(
      `create table folders (id int primary key);
       create table files (id int primary key, folder int);
       insert into files values (1, 7);
       alter table files add foreign key (folder) references folders not valid`,
      ["files"],
    );
    const { undo } = await prepare("delete from files");
    await expect(undo()).rejects.toThrow("Key (folder)=(7) is not present");
    await pool.query("insert into folders values (7)");
    await undo();
    expect(await rows("files")).toEqual(["files(1,7)"]);
  });

  it("because its locks cover a citext key in any case, and a null that is unique", async () => {
    const { pool, participant, prepare, rows } = await create(`create extension citext;
      create table tags (name citext, kind text, slot int, note int unique,
        primary key (name, kind));
      insert into tags values ('Ab', 'x', null, null)`);
    const { rowCount: hasUniqueNulls } = await pool.query(
      "select where current_setting('server_version_num')::int >= 150000",
    );
    if (hasUniqueNulls) await pool.query("alter table tags add unique nulls not distinct (slot)");
    await participant.guard("tags");
    const { undo } = await prepare("delete from tags");
    const taken = ["'Ab', 'x', 1", "'ab', 'x', 1", "'AB', 'x', 1"];
    if (hasUniqueNulls) taken.push("'c', 'x', null");
    for (const row of taken) {
      const write = pool.query(`insert into tags values (${row})`);
      await expect(write, row).rejects.toMatchObject({ code: "55P03" });
    }
    await pool.query("insert into tags values ('ab', 'X', 1)");
    await undo();
    expect((await rows("tags")).toSorted()).toEqual(["tags(Ab,x,,)", "tags(ab,X,1,)"]);
  });

  it("and its locks hold after a rename, and after a dump and restore", async () => {
    const { database, pool, prepare } = await create(
      `create table items (gone int, id int, n int, note text, primary key (id) include (note));
       alter table items drop gone; insert into items values (1, 1), (2, 2)`,
      ["items"],
    );
    const { name } = await prepare("update items set n = 5 where id = 1");
    const write = "update goods set n = 6";
    await pool.query("alter table items rename to goods; alter table goods rename id to pk");
    await expect(pool.query(write)).rejects.toMatchObject({ code: "55P03" });
    const renamed = await prepare(`${write} where pk = 2`);
    await renamed.undo();
    await pool.query("alter table goods rename pk to id");

    const copy = await create("");
    const target = ["-h", "127.0.0.1", "-p", String(server.port), "-U", "postgres"];
    const input = execFileSync("pg_dump", [...target, database]);
    execFileSync("psql", ["-X", "-v", "ON_ERROR_STOP=1", ...target, copy.database], { input });
    await expect(copy.pool.query(write)).rejects.toMatchObject({ code: "55P03" });
    await copy.participant.guard("goods");
    await expect(copy.pool.query(write)).rejects.toMatchObject({ code: "55P03" });
    await copy.participant.finish(name, "abort");
    expect(await copy.rows("goods")).toEqual(["goods(1,1,)", "goods(2,2,)"]);
  });

  it("for tables and columns that have the names of its own queries and variables", async () => {
    const { pool, participant, prepare, rows } = await create("");
    for (const name of "entries net present wanted history location image t c w date".split(" ")) {
      await pool.query(`create table ${name} (${name} int primary key,
          value int references ${name} on delete cascade on update cascade);
        insert into ${name} values (1, 1), (2, 1), (3, 3)`);
      await participant.guard(name);
      const before = await rows(name);
      const { undo } = await prepare(`update ${name} set ${name} = 4 where ${name} = 1;
        delete from ${name} where value = 3; insert into ${name} values (5, 4)`);
      await undo();
      expect(await rows(name)).toEqual(before);
    }
  });

  it("stops for a table that was dropped", async () => {
    const { pool, prepare } = await create("create table items (id int primary key)", ["items"]);
    const { undo } = await prepare("insert into items values (1)");
    await pool.query("drop table items");
    await expect(undo()).rejects.toThrow(/the table with the OID \d+ was dropped/);
  });

  it("for 10,000 rows", async () => {
    const { pool, prepare } = await create(
      `create table a (id int primary key, n int);
       create table b (id int primary key, a int references a on delete cascade on update cascade);
       create index on b (a); insert into a select g, g from generate_series(1, 5000) g;
       insert into b select id, id from a`,
      ["a", "b"],
    );
    const { undo } =
      await prepare(`delete from a where id % 2 = 0; update a set n = 0, id = id + 10000;
      insert into a select -g from generate_series(1, 1000) g;
      insert into b select id, id from a where id < 0`);
    await undo();
    const { rows } = await pool.query(`select (select count(*) from a) as a,
      (select count(*) from a join b using (id) where n = id) as b`);
    expect(rows).toEqual([{ a: "5000", b: "5000" }]);
  });

  it("because a branch that could not be undone is rejected", async () => {
    const { pool, prepare, rows } = await create(
      `create table items (id int primary key) partition by range (id);
       create table low partition of items for values from (0) to (10);
       create table plain (id int primary key); create table heir () inherits (plain);
       create table stamped (id int primary key); create table free (id int);
       create table keyless (id int primary key);
       create function nothing() returns trigger language plpgsql as 'begin return new; end'`,
      ["items", "plain", "stamped", "keyless"],
    );
    await pool.query(`create table high partition of items for values from (10) to (20);
      alter table keyless drop constraint keyless_pkey;
      create trigger stamp before insert on stamped for each row execute function nothing();
      insert into items values (1), (11); insert into heir values (1);
      insert into free values (1)`);
    const before = await rows("items", "plain", "free");
    const rejected = {
      "truncate low": "truncate cannot be undone",
      "truncate high": "DDL or truncate",
      "truncate free": "DDL or truncate",
      "drop table free": "DDL or truncate",
      "alter table items add n int": "DDL or truncate",
      "create temp table t (); create index on free (id)": "DDL or truncate",
      "do $$ begin create function f() returns int language sql as 'select 1'; end $$": "DDL",
      "grant select on free to public": "DDL",
      "create schema s": "DDL",
      "alter table stamped drop constraint stamped_pkey": "DDL",
      "create or replace function nothing() returns trigger language plpgsql as 'begin end'": "DDL",
      "select lo_create(0)": "large object",
      "insert into keyless values (1)": "keyless has no primary key",
      "delete from plain": "heir is not guarded",
      "insert into stamped values (1)": "stamped has triggers of its own",
      "set local session_replication_role = replica": "session_replication_role",
      "set session_replication_role = replica; delete from high; reset session_replication_role":
        "session_replication_role",
      "reset quorate.branch; delete from items": "quorate.branch",
    };
    for (const [statement, message] of Object.entries(rejected)) {
      await expect(prepare(statement), statement).rejects.toThrow(message);
    }
    const { undo } = await prepare(`lock table items; delete from items`);
    await undo();
    await prepare(`create temp table t (id serial primary key, x text) on commit drop;
      insert into t default values; set local search_path = ''`);
    expect(await rows("items", "plain", "free")).toEqual(before);
  });

  it("with a role that has no DDL rights, or the missing right is named", async () => {
    const { database, pool, rows } = await create(`create role app login;
      create table items (id int primary key, n int); insert into items values (1, 1);
      create table other (id int primary key)`);
    const limited = connect(database, { user: "app" });
    onTestFinished(() => limited.end());
    const app = postgresUndo(limited);
    await expect(app.check()).rejects.toThrow("quorate-transactions schema");
    await pool.query(`${UNDO_SCHEMA}; ${guardTable("items")};
      grant select, insert, update, delete on quorate_actions to app`);
    await expect(app.check()).rejects.toThrow("grant select, delete on quorate_locks to app");
    await pool.query(`grant select, delete on quorate_locks, quorate_undo to app;
      grant select, insert, update on items to app`);
    await app.guard("items");
    await expect(app.guard("other")).rejects.toThrow(/quorate_guard.*in a migration/);
    const prepare = async (name: string, statement: string) => {
      const branch = await app.begin(name);
      await app.handle((work) => work(branch)).query(statement);
      await branch.prepare();
    };
    const inserting = prepare("inserts", "insert into items values (2, 2)");
    await expect(inserting).rejects.toThrow("grant delete on items to app");
    await prepare("updates", "update items set n = 2");
    await app.finish("updates", "abort");
    expect(await rows("items")).toEqual(["items(1,1)"]);
    await pool.query("alter table items enable row level security");
    await expect(prepare("hidden", "update items set n = 2")).rejects.toThrow("row-level security");
  });
});
