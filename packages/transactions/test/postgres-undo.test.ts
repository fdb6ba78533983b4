/** @module-tag long */
import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { createTransactions, postgresDecisions, postgresUndo } from "../src/index.ts";

/** One column of most kinds that JSON or a driver could spoil. */
const SCHEMA = `
create type mood as enum ('good', 'bad');
create table people (id int primary key, mail text unique, name text not null default 'nobody',
  boss int references people on delete set null);
create table things (
  id bigint generated always as identity primary key,
  owner int references people on delete cascade,
  price numeric not null default 1.50, weight float8, at timestamptz, day date, span interval,
  bytes bytea, tags text[], data jsonb, raw json, feels mood, twice numeric generated always as (price * 2) stored
)`;

describe.skipIf(noPostgres)("work that commits at once and is undone", { timeout: 120_000 }, () => {
  let server: StartedServer;
  let pool: pg.Pool;
  let other: pg.Pool;
  const own = () => ({ host: "127.0.0.1", port: server.port, user: "postgres" });

  beforeAll(async () => {
    server = await startPostgres();
    const admin = new pg.Pool(own());
    await admin.query("create database decisions");
    await admin.end();
    pool = new pg.Pool(own()).on("error", () => {});
    other = new pg.Pool({ ...own(), database: "decisions" }).on("error", () => {});
    await pool.query(SCHEMA);
    const shop = postgresUndo(pool);
    for (const table of ["people", "public.things", "things"]) await shop.guard(table);
  });

  afterAll(async () => {
    await Promise.all([pool.end(), other.end()]);
    await server.stop();
  });

  beforeEach(async () => {
    await pool.query(
      "delete from quorate_locks; delete from quorate_undo; delete from quorate_actions",
    );
    await pool.query("delete from people; delete from things");
    await pool.query(`
      insert into people select g, 'p' || g, 'name ' || g from generate_series(1, 8) g;
      update people set boss = id / 2 where id > 1;
      insert into things (owner, price, weight, at, day, span, bytes, tags, data, raw, feels)
      select 1 + g % 8, g + 0.10, g / 3.0::float8, timestamptz '2026-03-01 12:00:00.123456+05' + g * interval '1 h',
        '2026-02-28', interval '1 month 2 days 03:04:05.678901', '\\\\xdeadbeef', array['a', null, 'b"c'],
        '{"big": 12345678901234567890.10}', '{"b" : 1,  "a":2}', 'good'
      from generate_series(1, 8) g`);
  });

  const begin = async (decisions = postgresDecisions(other)) => {
    const tx = createTransactions({
      ...{ name: "undo", decisions, participants: { shop: postgresUndo(pool) }, overdueMs: 60_000 },
    });
    await tx.start();
    return tx;
  };

  async function dump(): Promise<readonly string[]> {
    const texts = await Promise.all(
      ["people", "things"].map((table) => pool.query(`select t::text from ${table} t order by id`)),
    );
    return texts.flatMap(({ rows }) => rows.map(({ t }) => t as string));
  }

  const left = async () => {
    const counts = ["quorate_locks", "quorate_undo", "quorate_actions"].map((table) =>
      pool.query(`select count(*)::int as count from ${table} where branch is not null`),
    );
    return (await Promise.all(counts)).map(({ rows }) => rows[0].count as number);
  };

  /** Any change, as people write them. */
  function change(random: Random): string {
    const id = integerBetween(random, 1, 10);
    const thing = `(select id from things order by id offset ${id % 8} limit 1)`;
    return pick(random, [
      `insert into people values (${100 + id}, 'new ${id}')`,
      `insert into people values (${id}, 'p${id}') on conflict (id) do update set name = 'upserted'`,
      `update people set name = name || '!' where id <= ${id}`,
      `update people set mail = null where id = ${id}`,
      `update people set id = id + 1000, mail = 'moved' where id = ${id}`,
      `delete from people where id = ${id}`,
      `delete from people where id >= ${id}`,
      `insert into things (owner, price) select id, 9.990 from people limit 2`,
      `update things set price = price * 1.0, weight = weight / 7, at = at + interval '1 us' where id >= ${thing}`,
      `update things set tags = tags || array['x'], bytes = bytes || '\\x00', raw = null where id = ${thing}`,
      `delete from things where id = ${thing}`,
      `update things set feels = 'bad', span = -span, data = data || '{"n": 1e400}'`,
    ]);
  }

  /** Does all this in a branch that has promised, and so has committed. */
  async function promised(name: string, changes: readonly string[]): Promise<void> {
    const participant = postgresUndo(pool);
    const branch = await participant.begin(name);
    const shop = participant.handle((work) => work(branch));
    for (const each of changes) {
      await shop.query("savepoint one");
      await shop.query(each).catch(() => shop.query("rollback to savepoint one"));
    }
    await branch.prepare();
  }

  it("leaves each table as it was, to the last digit, whatever was done to it", async () => {
    const random = seededRandom("undo");
    for (let round = 0; round < 80; round++) {
      const before = await dump();
      const changes = Array.from({ length: integerBetween(random, 1, 6) }, () => change(random));
      await promised(`round-${round}`, changes);
      await postgresUndo(pool).finish(`round-${round}`, "abort");
      expect(await dump(), changes.join("\n")).toEqual(before);
    }
    expect(await left()).toEqual([0, 0, 0]);
  });

  it("refuses others the rows, the keys and the unique values that it has written, until it is decided", async () => {
    await promised("first", [
      "update people set name = 'taken' where id = 1",
      "delete from people where id = 2",
      "update people set mail = 'free' where id = 3",
    ]);
    const refused = [
      "update people set name = 'mine' where id = 1",
      "insert into people values (2, 'new')",
      "insert into people values (50, 'p3')",
    ];
    for (const each of refused) {
      await expect(pool.query(each), each).rejects.toMatchObject({ code: "55P03" });
      const client = await pool.connect();
      await client.query("begin isolation level repeatable read");
      await expect(client.query(each), each).rejects.toThrow(/locked by the transaction first/);
      await client.query("rollback");
      client.release();
    }
    await pool.query("update people set name = 'mine' where id = 8");
    await postgresUndo(pool).finish("first", "commit");
    for (const each of refused) await pool.query(each);
    expect(await left()).toEqual([0, 0, 0]);
  });

  it("refuses who has waited for a row or a value that it was writing, once it has promised", async () => {
    for (const isolation of ["read committed", "repeatable read"]) {
      const shop = postgresUndo(pool);
      const name = `waited-for-${isolation.replace(" ", "-")}`;
      const branch = await shop.begin(name);
      const { query } = shop.handle((work) => work(branch));
      await query("update people set name = 'ours' where id = 1");
      await query("update people set mail = 'free' where id = 2");
      await query("delete from people where id = 7");
      const late = [
        "update people set name = 'mine' where id = 1",
        "delete from people where id = 1",
        "insert into people values (50, 'p2')",
        "insert into people values (7, 'new')",
      ].map(async (each) => {
        const client = await pool.connect();
        await client.query(`begin isolation level ${isolation}`);
        await client.query("select 1 from people"); // a snapshot from before the promise
        const refusal = await client.query(each).then(
          () => "written",
          (error: { readonly code: string }) => error.code,
        );
        await client.query("rollback");
        client.release();
        return refusal;
      });
      await vi.waitFor(async () => {
        const waiting = "select from pg_stat_activity where wait_event_type = 'Lock'";
        expect((await other.query(waiting)).rows).toHaveLength(late.length);
      }, 60_000);
      await branch.prepare();
      const refusals = await Promise.all(late);
      // 40001: the server itself refuses who cannot see the row as it is.
      const codes = isolation === "read committed" ? ["55P03"] : ["55P03", "40001"];
      for (const refusal of refusals) expect(codes).toContain(refusal);
      await shop.finish(name, "abort");
    }
    expect(await left()).toEqual([0, 0, 0]);
  });

  it("puts back what somebody has written while it waited for the row", async () => {
    const client = await pool.connect();
    await client.query("begin");
    await client.query("update people set name = 'theirs' where id = 1");
    const promising = promised("waiting", ["update people set name = name || '!' where id = 1"]);
    await vi.waitFor(async () => {
      const waiting = "select from pg_stat_activity where wait_event_type = 'Lock'";
      expect((await other.query(waiting)).rows).toHaveLength(1);
    }, 60_000);
    await client.query("commit");
    client.release();
    await promising;
    await postgresUndo(pool).finish("waiting", "abort");
    const { rows } = await pool.query("select name from people where id = 1");
    expect(rows).toEqual([{ name: "theirs" }]);
  });

  it("loses no write of others, and leaves none of its own, while both write the same rows", async () => {
    await pool.query(`create table days (day timestamptz primary key, ours int, theirs int);
      insert into days select timestamptz '2026-03-01' + g * interval '1 day', 0, 0 from generate_series(1, 4) g`);
    await postgresUndo(pool).guard("days");
    const random = seededRandom("both");
    const add = (column: string) =>
      `update days set ${column} = ${column} + 1 where day = timestamptz '2026-03-01'
        + ${integerBetween(random, 1, 4)} * interval '1 day'`;
    const over = new AbortController();
    let written = 0;
    const write = async () => {
      while (!over.signal.aborted) {
        try {
          await pool.query(add("theirs"));
          written++;
        } catch (error) {
          expect(error).toMatchObject({ code: "55P03" });
        }
      }
    };
    const undo = async (client: number) => {
      for (let round = 0; round < 30; round++) {
        await promised(`both-${client}-${round}`, [add("ours")]);
        await postgresUndo(pool).finish(`both-${client}-${round}`, "abort");
      }
    };
    const writing = Promise.all([write(), write(), write()]);
    await Promise.all([undo(1), undo(2)]).finally(() => over.abort());
    await writing;
    const { rows } = await pool.query(
      "select sum(ours)::int ours, sum(theirs)::int theirs from days",
    );
    expect(rows).toEqual([{ ours: 0, theirs: written }]);
  });

  it("has others look at no more than a number while nothing is locked, whoever they are", async () => {
    await pool.query("create role clerk; grant select, update on people to clerk");
    const clerk = new pg.Pool({ ...own(), options: "-c role=clerk" });
    const write = () => clerk.query("update people set name = name || '!' where id > 1");
    const isLocked = async () => {
      const look = "select pg_sequence_last_value('quorate_unlocked') is null as is_locked";
      return (await pool.query(look)).rows[0].is_locked as boolean;
    };
    const writeUntilUnlocked = () =>
      vi.waitUntil(async () => (await write()) && !(await isLocked()), 60_000);
    await writeUntilUnlocked();
    await promised("number", ["update people set name = 'ours' where id = 1"]);
    for (let times = 0; times < 200; times++) await write();
    expect(await isLocked()).toBe(true);
    await expect(clerk.query("update people set name = 'mine'")).rejects.toThrow("locked by");
    await postgresUndo(pool).finish("number", "commit");
    await writeUntilUnlocked();
    await clerk.end();
  });

  it("calls no function for others while nothing is locked, unless a key of the table is deferrable", async () => {
    await pool.query(`
      create table seats (id int primary key, place int unique);
      create table swapped (id int primary key, place int unique deferrable);
      insert into seats values (1, 1); insert into swapped values (1, 1)`);
    const callsTrigger = async (table: string) => {
      await postgresUndo(pool).guard(table);
      await pool.query("select setval('quorate_unlocked', 1)");
      const { rows } = await pool.query(`explain analyze update ${table} set place = place + 1`);
      return JSON.stringify(rows).includes("Trigger quorate_write");
    };
    expect([await callsTrigger("seats"), await callsTrigger("swapped")]).toEqual([false, true]);
  });

  it("refuses a locked row to who writes its key in another time zone", async () => {
    await pool.query(
      "create table slots (at timestamptz, room int, note text, primary key (at, room))",
    );
    await pool.query("insert into slots values ('2026-03-01 12:00:00.5+00', 1)");
    await postgresUndo(pool).guard("slots");
    await promised("slot", ["update slots set note = 'ours'"]);
    const client = await pool.connect();
    await client.query("set timezone = 'Asia/Tokyo'");
    const writing = client.query("update slots set note = 'mine'");
    await expect(writing).rejects.toMatchObject({ code: "55P03" });
    client.release(true);
    await postgresUndo(pool).finish("slot", "abort");
    expect((await pool.query("select note from slots")).rows).toEqual([{ note: null }]);
  });

  it("heeds the triggers and locks that an earlier version has left", async () => {
    await pool.query(`
      create table old (id int primary key, name text, unique (name, id));
      insert into old values (1, 'a'), (2, 'b');
      create trigger quorate_write after insert or update or delete on old
        for each row execute function quorate_write('id', E'name\x1fid');
      insert into quorate_actions values ('old', 'undo');
      insert into quorate_locks select 'old'::regclass::oid || ' id [1]', 'old'`);
    const write = () => pool.query("update old set name = 'mine' where id = 1");
    await expect(write()).rejects.toMatchObject({ code: "55P03" });
    await promised("new", ["update old set name = 'ours' where id = 2"]);
    await postgresUndo(pool).guard("old");
    await expect(write()).rejects.toMatchObject({ code: "55P03" });
    for (const branch of ["old", "new"]) await postgresUndo(pool).finish(branch, "abort");
    await write();
    expect((await pool.query("select * from old order by id")).rows).toEqual([
      { id: 1, name: "mine" },
      { id: 2, name: "b" },
    ]);
  });

  it("can be started by many processes at once", async () => {
    const starting = Promise.all(Array.from({ length: 8 }, () => postgresUndo(pool).check()));
    await expect(starting).resolves.toHaveLength(8);
  });

  it("can be started while transactions are under way, without waiting for them", async () => {
    const shop = postgresUndo(pool);
    const branch = await shop.begin("meanwhile");
    await shop.handle((work) => work(branch)).query("update people set name = 'ours' where id = 1");
    await expect(shop.check()).resolves.toBeUndefined();
    await branch.prepare();
    await shop.finish("meanwhile", "commit");
  });

  it("is no longer begun once it was undone, and is undone once", async () => {
    const shop = postgresUndo(pool);
    await promised("early", ["update people set name = name || '!' where id = 1"]);
    await Promise.all([shop.finish("early", "abort"), shop.finish("early", "abort")]);
    expect((await pool.query("select name from people where id = 1")).rows).toEqual([
      { name: "name 1" },
    ]);
    await shop.finish("late", "abort");
    await expect(shop.begin("late")).rejects.toThrow("duplicate key");
  });

  it("guards no table with triggers of its own, which would act again when a row is undone", async () => {
    await pool.query(`
      create table sums (id int primary key, total int);
      create function add_up() returns trigger language plpgsql as $$ begin return new; end $$;
      create trigger add_up before insert on sums for each row execute function add_up()`);
    const guarding = postgresUndo(pool).guard("sums");
    await expect(guarding).rejects.toThrow(/sums has triggers of its own.*: add_up/);
  });

  it("promises nothing for a table without triggers, which would keep what was written", async () => {
    await pool.query("create table notes (id int)");
    const writing = promised("unguarded", ["insert into notes values (1)"]);
    await expect(writing).rejects.toThrow("notes: not under triggers");
    await promised("guarded", [
      "select * from notes for update",
      "delete from people where id = 1",
    ]);
    await postgresUndo(pool).finish("guarded", "abort");
    expect((await pool.query("select * from notes")).rows).toEqual([]);
  });

  it("waits for a person when somebody has passed by its triggers", async () => {
    await promised("bypassed", ["update people set name = 'ours' where id = 1"]);
    const client = await pool.connect();
    await client.query("set session_replication_role = replica");
    await client.query("update people set name = 'theirs' where id = 1");
    await client.query("reset session_replication_role");
    client.release();
    const undoing = postgresUndo(pool).finish("bypassed", "abort");
    await expect(undoing).rejects.toThrow(/has changed past its trigger/);
    await postgresUndo(pool).finish("bypassed", "commit");
  });

  it("as part of a transaction it leaves nothing behind, with its decision beside it or elsewhere", async () => {
    for (const place of [pool, other]) {
      const tx = await begin(postgresDecisions(place));
      const work = async ({ shop }: { shop: Pick<pg.Pool, "query"> }) =>
        shop.query("update people set name = 'done' where id = 1");
      expect((await tx.run(work)).kind).toBe("committed");
      expect(await left()).toEqual([0, 0, 0]);
      await tx.stop();
    }
    await expect(pool.query("truncate people cascade")).rejects.toThrow("cannot be undone");
  });
});
