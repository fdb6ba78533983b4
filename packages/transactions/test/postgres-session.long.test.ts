import { noPostgres } from "@quorate/servers";
import type pg from "pg";
import { beforeAll, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  ACTIONS_TABLE,
  createTransactions,
  DECISIONS_TABLE,
  OUTBOX_TABLE,
  postgres,
  postgresAction,
  postgresDecisions,
  postgresOutbox,
} from "../src/index.ts";
import type { PostgresBranch } from "../src/postgres/postgres-branch.ts";
import { EVENTUALLY, usePostgres } from "./postgres-server.ts";

const ADD = "insert into public.items default values";
/** The first commits with the decision, and the second is prepared. */
const SIDES = ["last", "prepared"] as const;

describe.skipIf(noPostgres)("PostgreSQL sessions and tables", () => {
  const server = usePostgres({ max_prepared_transactions: 10, autovacuum: "off" });

  beforeAll(() =>
    server.column(`create role app login; create role tenant; grant tenant to app;
      ${DECISIONS_TABLE}; ${ACTIONS_TABLE};
      grant select, insert, update, delete on quorate_decisions, quorate_actions to app;
      create table items (checked_by text); grant all on items to public;
      create function record_role() returns trigger language plpgsql as
        'begin update public.items set checked_by = current_user; return null; end';
      create constraint trigger deferred after insert on items initially deferred
        for each row execute function record_role()`),
  );
  beforeEach(() => server.column("truncate items"));

  /** The role `app` has no DDL rights. */
  async function start(options: pg.PoolConfig = {}) {
    const last = server.pool({ user: "app", max: 1, ...options });
    const prepared = server.pool({ user: "app", max: 1, ...options });
    const run = (db: Pick<pg.Pool, "query">, sql: string) => db.query(sql);
    const actions = { run: postgresAction(prepared, { try: run, confirm: run, cancel: run }) };
    const tx = createTransactions({
      name: "shop",
      decisions: postgresDecisions(last),
      participants: { last: postgres(last), prepared: postgres(prepared, actions) },
    });
    await tx.start();
    return Object.assign(tx, { pools: { last, prepared } });
  }

  it.each([
    ["set local role tenant", "app", "tenant"],
    ["set role tenant", "app", "tenant"],
    ["select set_config('role', 'tenant', true)", "app", "tenant"],
    ["set session authorization tenant", "postgres", "tenant"],
    ["select set_config('session_authorization', 'tenant', false)", "postgres", "tenant"],
    ["set local search_path = nowhere", "app", "app"],
    ["set search_path = nowhere", "app", "app"],
  ])("commits after %s, and runs deferred triggers under that role", async (sql, user, role) => {
    await using tx = await start({ user });
    for (const side of SIDES) {
      const outcome = await tx.run(async (t) => {
        await t[side].query(sql);
        await t[side].query(ADD);
      });
      expect(outcome.kind).toBe("committed");
      expect(await server.column("delete from items returning checked_by")).toEqual([role]);
      const { rows } = await tx.pools[side].query("select current_user::text as name");
      expect(rows).toEqual([{ name: user }]);
    }
    expect((await tx.run((t) => t.prepared.try("run", `${sql}; ${ADD}`))).kind).toBe("committed");
    expect(await server.column("select checked_by from items")).toEqual([role, role]);
    expect(await tx.inDoubt()).toEqual([]);
  });

  it("finishes a branch that was prepared under another role of the pool's user", async () => {
    await server.column(`begin; set local role tenant; ${ADD}; prepare transaction 'old'`);
    const pool = server.pool({ user: "app", max: 1 });
    await postgres(pool).finish("old", "commit");
    const { rows } = await pool.query("select current_user::text as name from items");
    expect(rows).toEqual([{ name: "app" }]);
  });

  it.each([
    ["off", "select", "on"],
    ["on", "set local synchronous_commit = off", "on"],
    ["on", "select set_config('synchronous_commit', 'off', true)", "on"],
    ["remote_apply", "select", "remote_apply"],
    ["remote_apply", "set local synchronous_commit = off", "remote_apply"],
  ])("with synchronous_commit = %s and %s, commits with %s", async (setting, sql, expected) => {
    const pool = server.pool({ options: `-c synchronous_commit=${setting}` });
    const branch = (await postgres(pool).begin("sync")) as PostgresBranch;
    await branch.query(sql);
    await branch.commit("create table seen as select current_setting('synchronous_commit')");
    // A deferred trigger runs during the commit of the decision.
    await server.column(`create function record_setting() returns trigger language plpgsql as $$
        begin insert into seen values (current_setting('synchronous_commit')); return null; end $$;
      create constraint trigger deferred after insert on quorate_decisions initially deferred
        for each row execute function record_setting()`);
    await postgresDecisions(pool).decide([`${setting} ${sql}`], "commit");
    const seen = await server.column("table seen");
    await server.column("drop table seen; drop function record_setting cascade");
    expect(seen).toEqual([expected, expected]);
  });

  it("respects a level that a function sets once the server has a synchronous standby", async () => {
    const participant = postgres(server.pool());
    await participant.check();
    const configure = async (names: string) => {
      await server.column(`alter system set synchronous_standby_names = '${names}'`);
      await server.column("select pg_reload_conf()");
    };
    await configure("absent");
    onTestFinished(() => configure(""));
    // Nothing is written, so the commit does not wait for the standby.
    const check = "select 1 / (current_setting('synchronous_commit') = 'remote_apply')::int";
    const commit = async () => {
      const branch = (await participant.begin("standby")) as PostgresBranch;
      await branch.query("select set_config('synchronous_commit', 'remote_apply', true)");
      await branch.commit(check);
    };
    await expect(vi.waitFor(commit, EVENTUALLY)).resolves.toBeUndefined();
  });

  it.each(["commit", "rollback; begin", "commit and chain"])(
    "does not prepare a branch whose connection has run %s",
    async (sql) => {
      const participant = postgres(server.pool());
      const branch = (await participant.begin("ended")) as PostgresBranch;
      await branch.query(sql);
      await expect(branch.prepare()).rejects.toMatchObject({ code: "over" });
      expect(await participant.inDoubt("")).toEqual([]);
    },
  );

  it.each(SIDES)("commits with a read-only branch: %s", async (side) => {
    await using tx = await start();
    const outcome = await tx.run(async (t) => {
      await t[side].query("set transaction read only");
      await t[side].query("select");
      await t[side === "last" ? "prepared" : "last"].query(ADD);
    });
    expect(outcome.kind).toBe("committed");
    expect(await server.column("table items")).toHaveLength(1);
  });

  it.each(SIDES)("reports a serialization failure at the end as a conflict: %s", async (side) => {
    await using tx = await start();
    await server.column(`create table skew_${side} (n int); grant all on skew_${side} to app`);
    const skew = `insert into skew_${side} select count(*) from skew_${side}`;
    const outcome = await tx.run(async (t) => {
      await t[side].query("set transaction isolation level serializable");
      await t[side].query(skew);
      await server.column(`begin isolation level serializable; ${skew}; commit`);
    });
    expect(outcome).toMatchObject({ kind: "rejected", cause: { code: "40001" } });
    const { cause } = outcome as { cause: unknown };
    expect(postgres(tx.pools[side]).isConflict?.(cause)).toBe(true);
  });

  it.each(SIDES)("a caught failure in the driver rejects the transaction: %s", async (side) => {
    await using tx = await start();
    const slow = { text: "insert into items select from pg_sleep(600)", query_timeout: 1 };
    const unserializable = { text: "select $1::json", values: [{ n: 1n }] };
    // The server ignores a cancellation that arrives before it has read the query, as one may after
    // 1 ms. That query would keep its lock on `items`, and block the following tests.
    onTestFinished(async () => {
      await server.column(`select pg_terminate_backend(pid) from pg_stat_activity
        where usename = 'app' and xact_start is not null`);
    });
    for (const query of [slow, unserializable]) {
      let cause: unknown;
      let later: unknown;
      const outcome = await tx.run(async (t) => {
        for (const each of SIDES) await t[each].query(ADD);
        cause = await t[side].query(query).catch((error: unknown) => error);
        later = await t[side].query("savepoint late").catch((error: Error) => error.cause);
      });
      expect(outcome).toMatchObject({ kind: "rejected", cause });
      expect(later).toBe(cause);
    }
    expect(await server.column("table items")).toEqual([]);
  });

  it("an inner rollback discards a query that failed in the driver", async () => {
    await using tx = await start();
    const outcome = await tx.run(async ({ prepared: db }) => {
      for (const sql of [ADD, "begin", ADD]) await db.query(sql);
      await db.query("select $1::json", [{ n: 1n }]).catch(() => db.query("rollback"));
    });
    expect(outcome.kind).toBe("committed");
    expect(await server.column("table items")).toHaveLength(1);
  });

  it("retries a caught conflict that makes the next query fail", async () => {
    await using tx = await start();
    let runs = 0;
    const conflict = "do $$ begin raise serialization_failure; end $$";
    const outcome = await tx.run(
      async (t) => {
        if (runs++ === 0) await t.prepared.query(conflict).catch(() => {});
        await t.prepared.query(ADD);
      },
      { retries: 1 },
    );
    expect(outcome.kind).toBe("committed");
  });

  it("does not start without the privileges on a table, and names the grant", async () => {
    await server.column(`create role reader login; ${OUTBOX_TABLE};
      grant select on quorate_decisions, quorate_actions to reader`);
    const pool = server.pool({ user: "reader" });
    const nothing = async () => {};
    const participant = postgres(pool, {
      run: { try: nothing, confirm: nothing, cancel: nothing },
    });
    await using outbox = postgresOutbox(pool, { deliver: nothing });
    for (const [begin, grant] of [
      [() => postgresDecisions(pool).start(), "insert, delete on quorate_decisions"],
      [() => participant.check(), "insert, update, delete on quorate_actions"],
      [() => outbox.start(), "select, delete on quorate_outbox"],
    ] as const) {
      const sql = `grant ${grant} to reader`;
      const message = expect.stringContaining(sql);
      await expect(begin()).rejects.toMatchObject({ code: "unsuitable", message });
      await server.column(sql);
      await begin();
    }
  });

  it("names the schema command when a table is missing and cannot be created", async () => {
    const pool = server.pool({ user: "app", database: "template1" });
    await expect(postgresDecisions(pool).start()).rejects.toMatchObject({
      code: "unsuitable",
      message: expect.stringMatching(/quorate_decisions does not exist.*transactions schema/),
    });
  });

  it("creates a table once under concurrent starts, in the pool's own schema", async () => {
    await server.column('create schema "Own"');
    const open = () => postgresDecisions(server.pool({ options: '-c search_path="Own",public' }));
    const stores = Array.from({ length: 4 }, open);
    await Promise.all(stores.map((store) => store.start()));
    await stores[0]!.decide(["own"], "commit");
    expect(await server.column('select key from "Own".quorate_decisions')).toEqual(["own"]);
  });

  it("rejects keys that PostgreSQL cannot store", async () => {
    const store = postgresDecisions(server.pool());
    const long = Array.from({ length: 2_000 }, (_, n) => Math.sin(n).toString(36)).join("");
    for (const key of ["a\0b", long, long.slice(0, 5_000)]) {
      await expect(store.decide([key], "commit")).rejects.toMatchObject({ code: "invalid-option" });
    }
  });

  /** Returns the number of table rows that `work` reads through a pool with one connection. */
  async function rowsRead(pool: pg.Pool, work: () => Promise<unknown>): Promise<number> {
    const total = async (): Promise<number> => {
      await pool.query("select pg_stat_force_next_flush()");
      const read = "select sum(seq_tup_read + idx_tup_fetch)::int as n from pg_stat_user_tables";
      return (await pool.query(read)).rows[0].n as number;
    };
    const before = await total();
    await work();
    return (await total()) - before;
  }

  it.for(["C", "en", "en-u-ka-shifted", "en-u-kn", "cs", "da", "et", "lt"])(
    "lists and prunes by prefix under the collation %s",
    async (locale, { skip }) => {
      const hasIcu = await server.column("select from pg_collation where collprovider = 'i'");
      skip(hasIcu.length === 0, "PostgreSQL was built without ICU");
      const schema = `"${locale}"`;
      const provider = locale === "C" ? "libc" : "icu";
      const keys = ["saga/open/a", "saga/open/zzzzz", "saga/open/я", "saga/open/%", "saga/Open/a"]
        .concat("saga/open", "sagaopen/a", "saga/opeo", "ch", "c", "aa", "x/1", "y/1", "n10", "n2")
        .map((key) => `shop/${key}`);
      await server.column(`create schema ${schema}; set search_path = ${schema};
        create collation own (provider = ${provider}, locale = '${locale}');
        ${DECISIONS_TABLE.replace('"C"', "own")};
        insert into quorate_decisions select key, 'commit', now() - interval '2 days' from (
          select 'shop/saga/steps/' || n from generate_series(1, 10100) n
          union all select unnest('{${keys.join(",")}}'::text[])) keys (key);
        analyze quorate_decisions`);
      const pool = server.pool({ max: 1, options: `-c search_path=${schema}` });
      const store = postgresDecisions(pool);
      const list = async (prefix: string) =>
        (await store.list(prefix)).map(({ key }) => key).sort();
      const matching = (prefix: string) => keys.filter((key) => key.startsWith(prefix)).sort();
      for (const prefix of ["saga/open/", "c", "a", "x/", "y/", "n1"]) {
        expect(await list(`shop/${prefix}`)).toEqual(matching(`shop/${prefix}`));
      }
      expect(await rowsRead(pool, () => list("shop/saga/open/"))).toBeLessThan(50);
      await store.decide(["shop/young"], "commit");
      await store.decide(["shop2/other"], "commit");
      await pool.query(
        "update quorate_decisions set decided_at = '2000-01-01' where key ^@ 'shop2'",
      );
      const prune = () => store.prune!("shop/", 86_400_000, ["shop/saga/open/"]);
      expect(await rowsRead(pool, prune)).toBeLessThan(4 * 10_100);
      expect(await list("")).toEqual([...matching("shop/saga/open/"), "shop/young", "shop2/other"]);
    },
  );

  it("sends no retained prefixes to the server, and prunes no key that is written concurrently", async () => {
    await server.column(`insert into quorate_decisions
      select 'many/' || n || '/''"\\,', 'old', '2000-01-01' from generate_series(10000, 20100) n`);
    const writer = postgresDecisions(server.pool());
    const written: string[] = [];
    const sent: string[] = [];
    const pool = server.pool().on("connect", (client) => {
      const query = client.query.bind(client) as (...args: unknown[]) => Promise<unknown>;
      const writeFirst = async (...args: unknown[]) => {
        sent.push(JSON.stringify(args));
        // One key in each batch.
        for (const first of [10_000, 15_000, 20_000]) {
          const key = `many/${first + sent.length}/'"\\,`;
          await writer.remove(key);
          await writer.decide([key], "new");
          written.push(key);
        }
        return query(...args);
      };
      Object.assign(client, { query: writeFirst });
    });
    const except = Array.from({ length: 20_000 }, (_, n) => `many/${20_100 + n}/`);
    await postgresDecisions(pool).prune!("many/", 86_400_000, except);
    const left = (await writer.list("many/")).map(({ key }) => key);
    expect(left.sort()).toEqual([...written.sort(), `many/20100/'"\\,`]);
    expect(sent.filter((text) => text.includes(except.at(-1)!)).length).toBe(0);
  });

  it("prunes old tombstones during recovery, and does not read the others", async () => {
    const pool = server.pool({ max: 1 });
    await pool.query(`insert into quorate_actions (branch, action, tried_at)
      select 'quorate/t/' || n, case n when 2 then 'run' end, now() - n % 2 * interval '8 days'
      from generate_series(1, 12000) n`);
    const nothing = async () => {};
    const participant = postgres(pool, {
      run: { try: nothing, confirm: nothing, cancel: nothing },
    });
    await participant.check();
    await participant.inDoubt("quorate/t/");
    const count = "select count(*)::int from quorate_actions where branch ^@ 'quorate/t/'";
    await vi.waitFor(async () => expect(await server.column(count)).toEqual([6_000]), 60_000);
    await server.column("analyze quorate_actions");
    expect(await rowsRead(pool, () => participant.inDoubt("quorate/t/"))).toBeLessThan(50);
  });
});
