import { noPostgres, type StartedServer, startPostgres } from "@quorate/servers";
import { integerBetween, seededRandom } from "@quorate/runtime";
import pg from "pg";
import { afterAll, beforeAll, beforeEach, describe, expect, it, vi } from "vitest";
import { createTransactions, postgresDecisions, postgresUndo } from "../src/index.ts";

const SCHEMA = `create table people (id int primary key, mail text unique,
  name text not null default 'nobody', boss int references people on delete set null)`;

describe.skipIf(noPostgres)("postgresUndo", { timeout: 120_000 }, () => {
  let server: StartedServer;
  let pool: pg.Pool;
  let other: pg.Pool;
  const settings = () => ({ host: "127.0.0.1", port: server.port, user: "postgres" });

  beforeAll(async () => {
    server = await startPostgres();
    const admin = new pg.Pool(settings());
    await admin.query("create database decisions");
    await admin.end();
    pool = new pg.Pool(settings()).on("error", () => {});
    other = new pg.Pool({ ...settings(), database: "decisions" }).on("error", () => {});
    await pool.query(SCHEMA);
    const shop = postgresUndo(pool);
    for (const table of ["people", "public.people"]) await shop.guard(table);
  });

  afterAll(async () => {
    await Promise.all([pool.end(), other.end()]);
    await server.stop();
  });

  beforeEach(async () => {
    await pool.query(
      "delete from quorate_locks; delete from quorate_undo; delete from quorate_actions",
    );
    await pool.query(`delete from people;
      insert into people select g, 'p' || g, 'name ' || g from generate_series(1, 8) g;
      update people set boss = id / 2 where id > 1`);
  });

  const begin = async (decisions = postgresDecisions(other)) => {
    const tx = createTransactions({
      name: "undo",
      decisions,
      participants: { shop: postgresUndo(pool) },
      overdueMs: 60_000,
    });
    await tx.start();
    return tx;
  };

  const countLeftovers = async () => {
    const counts = ["quorate_locks", "quorate_undo", "quorate_actions"].map((table) =>
      pool.query(`select count(*)::int as count from ${table} where branch is not null`),
    );
    return (await Promise.all(counts)).map(({ rows }) => rows[0].count as number);
  };

  /** Runs the statements in a branch, skips those that fail, and prepares the branch. */
  async function prepare(name: string, changes: readonly string[]): Promise<void> {
    const participant = postgresUndo(pool);
    const branch = await participant.begin(name);
    const shop = participant.handle((work) => work(branch));
    for (const each of changes) {
      await shop.query("savepoint one");
      await shop.query(each).catch(() => shop.query("rollback to savepoint one"));
    }
    await branch.prepare();
  }

  it("locks the rows, keys and unique values that a branch wrote until the decision", async () => {
    await prepare("first", [
      "update people set name = 'taken' where id = 1",
      "delete from people where id = 2",
      "update people set mail = 'free' where id = 3",
    ]);
    const conflicting = [
      "update people set name = 'mine' where id = 1",
      "insert into people values (2, 'new')",
      "insert into people values (50, 'p3')",
    ];
    for (const each of conflicting) {
      await expect(pool.query(each), each).rejects.toMatchObject({ code: "55P03" });
      const client = await pool.connect();
      await client.query("begin isolation level repeatable read");
      await expect(client.query(each), each).rejects.toThrow(/locked by the transaction first/);
      await client.query("rollback");
      client.release();
    }
    await pool.query("update people set name = 'mine' where id = 8");
    await postgresUndo(pool).finish("first", "commit");
    for (const each of conflicting) await pool.query(each);
    expect(await countLeftovers()).toEqual([0, 0, 0]);
  });

  it("rejects a writer that was waiting for a row or value when the branch prepared", async () => {
    for (const isolation of ["read committed", "repeatable read"]) {
      const shop = postgresUndo(pool);
      const name = `waited-for-${isolation.replace(" ", "-")}`;
      const branch = await shop.begin(name);
      const db = shop.handle((work) => work(branch));
      await db.query("update people set name = 'ours' where id = 1");
      await db.query("update people set mail = 'free' where id = 2");
      await db.query("delete from people where id = 7");
      const late = [
        "update people set name = 'mine' where id = 1",
        "delete from people where id = 1",
        "insert into people values (50, 'p2')",
        "insert into people values (7, 'new')",
      ].map(async (each) => {
        const client = await pool.connect();
        await client.query(`begin isolation level ${isolation}`);
        await client.query("select 1 from people"); // a snapshot from before the prepare
        const result = await client.query(each).then(
          () => "written",
          (error: { readonly code: string }) => error.code,
        );
        await client.query("rollback");
        client.release();
        return result;
      });
      await vi.waitFor(async () => {
        const waiting = "select from pg_stat_activity where wait_event_type = 'Lock'";
        expect((await other.query(waiting)).rows).toHaveLength(late.length);
      }, 60_000);
      await branch.prepare();
      const results = await Promise.all(late);
      // 40001: the server rejects a writer whose snapshot has an older version of the row.
      const codes = isolation === "read committed" ? ["55P03"] : ["55P03", "40001"];
      for (const result of results) expect(codes).toContain(result);
      await shop.finish(name, "abort");
    }
    expect(await countLeftovers()).toEqual([0, 0, 0]);
  });

  it("restores a value that was committed while the branch waited for the row", async () => {
    const client = await pool.connect();
    await client.query("begin");
    await client.query("update people set name = 'theirs' where id = 1");
    const preparing = prepare("waiting", ["update people set name = name || '!' where id = 1"]);
    await vi.waitFor(async () => {
      const waiting = "select from pg_stat_activity where wait_event_type = 'Lock'";
      expect((await other.query(waiting)).rows).toHaveLength(1);
    }, 60_000);
    await client.query("commit");
    client.release();
    await preparing;
    await postgresUndo(pool).finish("waiting", "abort");
    const { rows } = await pool.query("select name from people where id = 1");
    expect(rows).toEqual([{ name: "theirs" }]);
  });

  it("loses no outside write and leaves no undone write when both update the same rows", async () => {
    await pool.query(`create table days (day timestamptz primary key, ours int,
      theirs int);
      insert into days select timestamptz '2026-03-01' + g * interval '1 day', 0, 0
      from generate_series(1, 4) g`);
    await postgresUndo(pool).guard("days");
    const random = seededRandom("both");
    const add = (column: string) =>
      `update days set ${column} = ${column} + 1
        where day = timestamptz '2026-03-01' + ${integerBetween(random, 1, 4)} * interval '1 day'`;
    const finished = new AbortController();
    let written = 0;
    const write = async () => {
      while (!finished.signal.aborted) {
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
        await prepare(`both-${client}-${round}`, [add("ours")]);
        await postgresUndo(pool).finish(`both-${client}-${round}`, "abort");
      }
    };
    const writing = Promise.all([write(), write(), write()]);
    await Promise.all([undo(1), undo(2)]).finally(() => finished.abort());
    await writing;
    const { rows } = await pool.query(
      "select sum(ours)::int ours, sum(theirs)::int theirs from days",
    );
    expect(rows).toEqual([{ ours: 0, theirs: written }]);
  });

  it("returns outside writers of any role to the fast path once nothing is locked", async () => {
    await pool.query("create role clerk; grant select, update on people to clerk");
    const clerk = new pg.Pool({ ...settings(), options: "-c role=clerk" });
    const write = () => clerk.query("update people set name = name || '!' where id > 1");
    const isLocked = async () => {
      const check = "select pg_sequence_last_value('quorate_unlocked') is null as is_locked";
      return (await pool.query(check)).rows[0].is_locked as boolean;
    };
    const writeUntilUnlocked = () =>
      vi.waitUntil(async () => (await write()) && !(await isLocked()), 60_000);
    await writeUntilUnlocked();
    await prepare("number", ["update people set name = 'ours' where id = 1"]);
    for (let times = 0; times < 200; times++) await write();
    expect(await isLocked()).toBe(true);
    await expect(clerk.query("update people set name = 'mine'")).rejects.toThrow("locked by");
    await postgresUndo(pool).finish("number", "commit");
    await writeUntilUnlocked();
    await clerk.end();
  });

  it("calls no trigger function while nothing is locked, unless a key is deferrable", async () => {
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

  it("locks a row against a session in another time zone", async () => {
    await pool.query(
      "create table slots (at timestamptz, room int, note text, primary key (at, room))",
    );
    await pool.query("insert into slots values ('2026-03-01 12:00:00.5+00', 1)");
    await postgresUndo(pool).guard("slots");
    await prepare("slot", ["update slots set note = 'ours'"]);
    const client = await pool.connect();
    await client.query("set timezone = 'Asia/Tokyo'");
    const writing = client.query("update slots set note = 'mine'");
    await expect(writing).rejects.toMatchObject({ code: "55P03" });
    client.release(true);
    await postgresUndo(pool).finish("slot", "abort");
    expect((await pool.query("select note from slots")).rows).toEqual([{ note: null }]);
  });

  it("reports a locked row as a conflict", async () => {
    const shop = postgresUndo(pool);
    await prepare("holder", ["update people set name = 'ours' where id = 1"]);
    const error = await pool.query("delete from people").catch((thrown: unknown) => thrown);
    expect(shop.isConflict?.(error)).toBe(true);
    await shop.finish("holder", "abort");
  });

  it("can be started by many processes concurrently", async () => {
    const starting = Promise.all(Array.from({ length: 8 }, () => postgresUndo(pool).check()));
    await expect(starting).resolves.toHaveLength(8);
  });

  it("starts and guards again without waiting for open branches", async () => {
    const shop = postgresUndo(pool);
    const branch = await shop.begin("meanwhile");
    await shop.handle((work) => work(branch)).query("update people set name = 'ours' where id = 1");
    await expect(shop.check()).resolves.toBeUndefined();
    await expect(shop.guard("people")).resolves.toBeUndefined();
    await branch.prepare();
    await shop.finish("meanwhile", "commit");
  });

  it("undoes a branch only once, and rejects a branch that begins after its rollback", async () => {
    const shop = postgresUndo(pool);
    await prepare("early", ["update people set name = name || '!' where id = 1"]);
    await Promise.all([shop.finish("early", "abort"), shop.finish("early", "abort")]);
    expect((await pool.query("select name from people where id = 1")).rows).toEqual([
      { name: "name 1" },
    ]);
    await shop.finish("late", "abort");
    await expect(shop.begin("late")).rejects.toThrow("duplicate key");
  });

  it("does not guard a table with its own triggers, which an undo would fire again", async () => {
    await pool.query(`
      create table sums (id int primary key, total int);
      create function add_up() returns trigger language plpgsql as $$ begin return new; end $$;
      create trigger add_up before insert on sums for each row execute function add_up()`);
    const guarding = postgresUndo(pool).guard("sums");
    await expect(guarding).rejects.toThrow(/sums has triggers of its own.*: add_up/);
  });

  it("does not prepare a branch that wrote an unguarded table", async () => {
    await pool.query("create table notes (id int)");
    const writing = prepare("unguarded", ["insert into notes values (1)"]);
    await expect(writing).rejects.toThrow("notes is not guarded");
    await prepare("guarded", ["select * from notes for update", "delete from people where id = 1"]);
    await postgresUndo(pool).finish("guarded", "abort");
    expect((await pool.query("select * from notes")).rows).toEqual([]);
  });

  it("does not overwrite a row that was changed with triggers disabled", async () => {
    await prepare("bypassed", ["update people set name = 'ours' where id = 1"]);
    const client = await pool.connect();
    await client.query("set session_replication_role = replica");
    await client.query("update people set name = 'theirs' where id = 1");
    await client.query("reset session_replication_role");
    client.release();
    const undoing = postgresUndo(pool).finish("bypassed", "abort");
    await expect(undoing).rejects.toThrow("the row of people with the key (id)=(1) was changed");
    await postgresUndo(pool).finish("bypassed", "commit");
  });

  it("leaves no records after a commit, wherever the decision is stored", async () => {
    for (const place of [pool, other]) {
      const tx = await begin(postgresDecisions(place));
      const work = async ({ shop }: { shop: Pick<pg.Pool, "query"> }) =>
        shop.query("update people set name = 'done' where id = 1");
      expect((await tx.run(work)).kind).toBe("committed");
      expect(await countLeftovers()).toEqual([0, 0, 0]);
      await tx.stop();
    }
    await expect(pool.query("truncate people cascade")).rejects.toThrow("cannot be undone");
  });
});
