import { integerBetween, pick, type Random, seededRandom } from "@quorate/runtime";
import type { StartedServer } from "@quorate/servers";
import type { PoolOptions, ResultSetHeader, RowDataPacket } from "mysql2/promise";
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, it } from "vitest";
import {
  createTransactions,
  MYSQL_ACTIONS_TABLE,
  MYSQL_UNDO_SCHEMA,
  mysqlDecisions,
} from "../src/index.ts";
import { Database, SERVERS } from "./mysql-undo-database.ts";
import {
  DUMPED,
  MIGRATIONS,
  randomWrite,
  ROWS,
  SCHEMA,
  SESSIONS,
  TABLES,
  ZONE,
} from "./mysql-undo-workload.ts";

const ITEMS = [
  "create table items (id int primary key, n int, note varchar(20))",
  "insert into items values (1, 10, 'one'), (2, 20, 'two')",
];
const DIRECTORIES = [
  "create table folders (id int primary key, code int unique)",
  "insert into folders values (1, 1)",
];
const LOCKED = { code: "ER_LOCK_WAIT_TIMEOUT" };

const unsuitable = (text: string | RegExp) => ({
  code: "unsuitable",
  message: typeof text === "string" ? expect.stringContaining(text) : expect.stringMatching(text),
});

describe.each(SERVERS)("mysqlUndo on $name", ({ name: serverName, missing, start }) => {
  describe.skipIf(missing)(
    `with a server${missing ? ` (${missing})` : ""}`,
    { timeout: 120_000 },
    () => {
      let server: StartedServer;
      let admin: Database;
      /** A new, empty database for each test. */
      let db: Database;
      let count = 0;
      const opened: Database[] = [];

      function connect(name: string, options?: PoolOptions): Database {
        const database = new Database(server, name, options);
        opened.push(database);
        return database;
      }

      async function createDatabase(): Promise<Database> {
        await admin.run(`create database undo${++count}`);
        return connect(`undo${count}`);
      }

      /** Connects to `db` as a new user with only these privileges. */
      async function connectWith(privileges: string): Promise<Database> {
        const user = `user${++count}`;
        const account = `${user}@'127.0.0.1'`;
        await admin.run(
          `create user ${account}`,
          `grant ${privileges} on ${db.name}.* to ${account}`,
        );
        if (serverName === "MySQL") {
          await admin.run(
            `grant select on performance_schema.* to ${account}`,
            `grant XA_RECOVER_ADMIN on *.* to ${account}`,
          );
        }
        return connect(db.name, { user });
      }

      beforeAll(async () => {
        server = await start();
        admin = new Database(server, "test");
        await admin.run(...ZONE);
      });

      afterAll(async () => {
        await admin?.pool.end();
        await server?.stop();
      });

      beforeEach(async () => {
        db = await createDatabase();
      });

      afterEach(async () => {
        await Promise.all(opened.splice(0).map(({ pool }) => pool.end()));
      });

      describe("random statements", () => {
        beforeEach(async () => {
          await db.run(...SCHEMA, "start transaction", ...ROWS, "commit");
          await db.guard(...TABLES);
        });

        /** Returns statements that succeed in sequence, after trying and rolling them back. */
        async function validWrites(random: Random, session: string): Promise<readonly string[]> {
          const connection = await db.pool.getConnection();
          const writes: string[] = [];
          await connection.query(session);
          await connection.query("start transaction");
          for (let left = integerBetween(random, 1, 8); left > 0; left--) {
            const sql = randomWrite(random);
            if (await connection.query(sql).catch(() => undefined)) writes.push(sql);
          }
          await connection.query("rollback");
          connection.destroy();
          return writes;
        }

        /** Connects with a session setting on every connection. */
        function connectIn(session: string): Database {
          const database = connect(db.name);
          database.pool.pool.on("connection", (connection) => connection.query(session));
          return database;
        }

        it("restores every byte, in any time zone and SQL mode of the writer and the undo", async () => {
          const random = seededRandom("undo");
          const sessions = SESSIONS.map((sql) => ({ sql, database: connectIn(sql) }));
          const before = await db.dump(...DUMPED);
          for (let round = 0; round < 40; round++) {
            const writer = pick(random, sessions);
            const undoer = pick(random, sessions);
            const writes = await validWrites(random, writer.sql);
            const story = [writer.sql, ...writes, undoer.sql].join("\n");
            await writer.database.prepare(`round-${round}`, ...writes);
            await expect(undoer.database.abort(`round-${round}`), story).resolves.toBeUndefined();
            expect(await db.dump(...DUMPED), story).toEqual(before);
          }
          expect(await db.leftovers()).toEqual([]);
        });

        it("restores every byte after a migration, whether or not guard is called again", async () => {
          const random = seededRandom("migrations");
          const lenient = "set sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES'";
          for (const [round, [change, reversal]] of MIGRATIONS.entries()) {
            const table = change.split(" ")[2]!;
            await db.run(lenient, change);
            const expected = await db.dump(...DUMPED);
            await db.run(lenient, reversal);
            const writes: string[] = [];
            while (
              writes.length < 6 ||
              !writes.some((sql) => sql.includes(table) || table === "pets")
            ) {
              writes.splice(0, Infinity, ...(await validWrites(random, "do 0")));
            }
            await db.prepare(`round-${round}`, ...writes);
            await db.run(lenient, change);
            const isGuardedAgain = round % 2 === 0;
            if (isGuardedAgain) await db.guard(table);
            const story = [...writes, change].join("\n");
            await expect(db.abort(`round-${round}`), story).resolves.toBeUndefined();
            expect(await db.dump(...DUMPED), story).toEqual(expected);
            await db.run(lenient, reversal);
            if (isGuardedAgain) await db.guard(table);
          }
          expect(await db.leftovers()).toEqual([]);
          expect((await db.ownTables()).filter((name) => name.includes("_old_"))).toEqual([]);
        });
      });

      it("retains exactly the committed writes of concurrent branches and outside writers", async () => {
        await db.run(
          "create table counters (id int primary key, n int)",
          "insert into counters values (0, 0), (1, 0), (2, 0), (3, 0), (4, 0), (5, 0)",
        );
        await db.guard("counters");
        const expected = new Map([0, 1, 2, 3, 4, 5].map((id) => [id, 0]));
        const work = async (worker: number): Promise<void> => {
          const random = seededRandom(`worker ${worker}`);
          for (let round = 0; round < 20; round++) {
            const name = `${worker}-${round}`;
            const id = integerBetween(random, 0, 9);
            const add = `insert into counters values (${id}, 1) on duplicate key update n = n + 1`;
            const way = pick(random, ["outside", "commit", "abort"] as const);
            try {
              await (way === "outside" ? db.pool.query(add) : db.prepare(name, add, add));
            } catch (error) {
              expect(db.undo.isConflict?.(error), String(error)).toBe(true);
              continue;
            }
            if (way !== "abort")
              expected.set(id, (expected.get(id) ?? 0) + (way === "commit" ? 2 : 1));
            // As recovery does, retry a call that was chosen as the victim of a deadlock.
            for (let isFinished = way === "outside"; !isFinished;) {
              isFinished = await db.undo.finish(name, way === "commit" ? way : "abort").then(
                () => true,
                (error: unknown) => (db.undo.isConflict?.(error) ? false : Promise.reject(error)),
              );
            }
          }
        };
        await Promise.all([0, 1, 2, 3, 4].map(work));
        const rows = await db.rows("select id, n from counters order by id");
        expect(rows).toEqual([...expected].toSorted(([one], [other]) => one - other));
        expect(await db.leftovers()).toEqual([]);
      });

      describe("locks", () => {
        it("rejects other writes to its rows, keys and unique values until the decision", async () => {
          await db.run(
            `create table users (id int primary key, n int,
             mail varchar(9) character set utf8mb4 collate utf8mb4_general_ci unique)`,
            "insert into users values (1, 0, 'a'), (2, 0, 'b'), (3, 0, 'c'), (4, 0, 'd')",
          );
          await db.guard("users");
          const reader = await db.pool.getConnection();
          await reader.query("start transaction with consistent snapshot");
          await db.prepare(
            "first",
            "update users set n = 1 where id = 1",
            "delete from users where id = 2",
            "update users set mail = 'free' where id = 3",
            "insert into users values (5, 0, 'e')",
          );
          await db.guard("users");
          const rejected = [
            "update users set n = 2 where id = 1",
            "update ignore users set n = 3 where id = 1",
            "insert into users values (2, 0, null)",
            "insert into users values (6, 0, 'C ')",
            "delete from users where id = 5",
          ];
          for (const sql of rejected) {
            await expect(db.pool.query(sql), sql).rejects.toMatchObject(LOCKED);
            const error = await db.prepare("second", sql).catch((thrown: unknown) => thrown);
            expect(String(error), sql).toContain("locked by the transaction first");
            expect(db.undo.isConflict?.(error)).toBe(true);
          }
          // The reader's snapshot is older than the lock.
          await expect(reader.query(rejected[0]!)).rejects.toMatchObject(LOCKED);
          reader.destroy();
          await db.run("update users set n = 2 where id = 4");
          await db.undo.finish("first", "commit");
          await db.run(...rejected);
          expect(await db.leftovers()).toEqual([]);
        });

        it("releases its locks in a session without foreign key checks", async () => {
          await db.run(...ITEMS);
          await db.guard("items");
          const single = connect(db.name, { connectionLimit: 1 });
          await single.pool.query("set foreign_key_checks = 0, sql_select_limit = 1");
          for (const verdict of ["commit", "abort"] as const) {
            await single.prepare(verdict, "update items set n = n + 1");
            await single.undo.finish(verdict, verdict);
            expect(await db.leftovers()).toEqual([]);
          }
          expect(await db.rows("select n from items")).toEqual([[11], [21]]);
          expect(await single.rows("select @@foreign_key_checks + 0, @quorate_branch")).toEqual([
            [0, null],
          ]);
        });

        it("undoes a branch once, and cannot begin one that was already aborted", async () => {
          const values = Array.from({ length: 1_001 }, (_, at) => `(${at + 3}, 0, '')`);
          await db.run(...ITEMS);
          await db.guard("items");
          const before = await db.dump("items");
          await db.prepare(
            "early",
            "update items set n = 0",
            `insert into items values ${values.join()}`,
          );
          await Promise.all([db.abort("early"), db.abort("early")]);
          expect(await db.dump("items")).toEqual(before);
          await db.abort("late");
          await expect(db.undo.begin("late")).rejects.toThrow("Duplicate entry");
        });
      });

      describe("foreign keys", () => {
        it.each(["restrict", "cascade", "set null"])(
          "never changes another writer's row under a new parent: on delete %s",
          async (rule) => {
            const other = await createDatabase();
            await db.run(...DIRECTORIES);
            await db.guard("folders");
            await db.prepare("new", "insert into folders values (2, 2)");
            for (const place of [db, other]) {
              await place.run(
                `create table files (id int primary key, folder int,
                 constraint filed foreign key (folder) references ${db.name}.folders (id)
                 on delete ${rule})`,
                "insert into files values (1, 2)",
              );
            }
            for (const place of [db, other]) {
              await expect(db.abort("new")).rejects.toMatchObject(
                unsuitable(/insert of the row "id=2" in "folders": rows of ".*files" refer to it/),
              );
              expect(await place.rows("select * from files")).toEqual([[1, 2]]);
              await place.run("update files set folder = 1");
            }
            await db.abort("new");
            expect(await db.rows("select id from folders")).toEqual([[1]]);
          },
        );

        it("never cascades a restored key to another writer's row", async () => {
          await db.run(...DIRECTORIES);
          await db.guard("folders");
          await db.prepare("recoded", "update folders set code = 9");
          await db.run(
            `create table files (id int primary key, code int,
             foreign key (code) references folders (code) on update cascade)`,
            "insert into files values (1, 9)",
          );
          await expect(db.abort("recoded")).rejects.toMatchObject(unsuitable("refer to it"));
          expect(await db.rows("select * from files")).toEqual([[1, 9]]);
        });

        it("never cascades within the table that it undoes", async () => {
          await db.run("create table nodes (id int primary key, up int)");
          await db.guard("nodes");
          await db.prepare("root", "insert into nodes values (1, null)");
          await db.run(
            "alter table nodes add foreign key (up) references nodes (id) on delete cascade",
            "insert into nodes values (2, 1)",
          );
          await expect(db.abort("root")).rejects.toMatchObject(unsuitable("refer to it"));
          expect(await db.rows("select id from nodes")).toHaveLength(2);
        });

        it("rejects a write that reaches a cascade added after guard", async () => {
          const other = await createDatabase();
          const cascade = `add constraint filed foreign key (folder)
          references ${db.name}.folders (id) on delete cascade`;
          await db.run(...DIRECTORIES);
          for (const place of [db, other]) {
            await place.run(
              "create table files (id int primary key, folder int)",
              "insert into files values (1, 1)",
            );
          }
          await db.guard("folders", "files");
          await db.prepare("before", "delete from files", "delete from folders");
          await db.abort("before");
          for (const place of [db, other]) {
            await place.run(`alter table files ${cascade}`);
            await expect(db.prepare("after", "delete from folders")).rejects.toMatchObject(
              unsuitable(place === db ? "change them to RESTRICT" : "outside the pool's database"),
            );
            expect(await place.rows("select * from files")).toEqual([[1, 1]]);
            await place.run("alter table files drop foreign key filed");
          }
        });

        it("undoes rows that refer to themselves, and writes without foreign key checks", async () => {
          await db.run(
            `create table nodes (id int primary key, up int not null,
             foreign key (up) references nodes (id))`,
            "insert into nodes values (1, 1), (2, 1)",
          );
          await db.guard("nodes");
          await db.prepare(
            "loops",
            "insert into nodes values (3, 3)",
            "set foreign_key_checks = 0",
            "insert into nodes values (4, 5), (5, 4)",
            "delete from nodes where id <= 2",
            "set foreign_key_checks = 1",
          );
          await db.run("insert into nodes values (9, 3)");
          await expect(db.abort("loops")).rejects.toMatchObject(unsuitable('"id=3"'));
          await db.run("delete from nodes where id = 9");
          await db.abort("loops");
          expect(await db.rows("select * from nodes order by id")).toEqual([
            [1, 1],
            [2, 1],
          ]);
        });

        it("does not restore a row whose parent another writer has deleted", async () => {
          await db.run(
            ...DIRECTORIES,
            `create table files (id int primary key, folder int,
             foreign key (folder) references folders (id))`,
            "insert into files values (7, 1)",
          );
          await db.guard("files");
          await db.prepare("gone", "delete from files");
          await db.run("delete from folders");
          await expect(db.abort("gone")).rejects.toMatchObject(
            unsuitable(/"id=7" in "files": the row of "folders" .* insert that row/),
          );
          await db.run(DIRECTORIES[1]!);
          await db.abort("gone");
          expect(await db.rows("select * from files")).toEqual([[7, 1]]);
        });
      });

      describe("changes of a primary key", () => {
        beforeEach(async () => {
          await db.run(
            "create table stock (id varchar(9) primary key, shelf int not null, n int) charset latin1",
            "insert into stock values ('é', 1, 10)",
          );
          await db.guard("stock");
          await db.prepare("open", "update stock set n = 0");
        });

        it.each(["latin1 collate latin1_bin", "utf8mb4 collate utf8mb4_unicode_ci"])(
          "stops the undo, and guard locks the rows again: %s",
          async (target) => {
            const convert = `convert to character set ${target}`;
            const stopped = unsuitable('the key column "id" has a new type or collation');
            await db.run(`alter table stock ${convert}`);
            await db.run("delete from stock", "insert into stock values ('é', 1, 0)");
            await expect(db.abort("open")).rejects.toMatchObject(stopped);
            await db.guard("stock");
            await expect(db.run("delete from stock")).rejects.toMatchObject(LOCKED);
            await expect(db.abort("open")).rejects.toMatchObject(stopped);
            expect(await db.rows("select n from stock")).toEqual([[0]]);
            const archive = (await db.ownTables()).find((name) => name.includes("_old_"));
            await db.run(`alter table ${archive} ${convert}`);
            await db.abort("open");
            expect(await db.rows("select n from stock")).toEqual([[10]]);
            expect(await db.leftovers()).toEqual([]);
          },
        );

        it("retains the locks when the key gets another of the saved columns", async () => {
          await db.run("alter table stock drop primary key, add primary key (shelf, id)");
          await expect(db.run("delete from stock")).rejects.toMatchObject(LOCKED);
          await db.guard("stock");
          await expect(db.run("delete from stock")).rejects.toMatchObject(LOCKED);
          await db.abort("open");
          expect(await db.rows("select n from stock")).toEqual([[10]]);
        });
      });

      it("restores rows after a binary column was widened", async () => {
        await db.run(
          "create table tags (id int primary key, tag binary(2))",
          "insert into tags values (1, 'a'), (2, 'b')",
        );
        await db.guard("tags");
        await db.prepare("open", "update tags set tag = 'c'", "delete from tags where id = 2");
        await db.run("alter table tags modify tag binary(4)");
        await db.abort("open");
        expect(await db.rows("select hex(tag) from tags")).toEqual([["61000000"], ["62000000"]]);
      });

      it("never restores a row into a new table with the same name", async () => {
        const replaced = unsuitable("the table was replaced");
        await db.run(...ITEMS);
        await db.guard("items");
        await db.prepare("open", "delete from items where id = 1");
        await db.run("rename table items to past", "create table items like past");
        await expect(db.abort("open")).rejects.toMatchObject(replaced);
        await db.guard("items");
        await expect(db.abort("open")).rejects.toMatchObject(replaced);
        await db.prepare("new", "insert into items values (5, 5, '')");
        await db.abort("new");
        expect(await db.dump("items")).toEqual([]);

        await db.run("drop table items", "rename table past to items");
        await db.guard("items");
        const report = String(await db.abort("open").catch((error: unknown) => error));
        const [, from, to] = /rename the table "(\w+)" to "(\w+)"/.exec(report) ?? [];
        await db.run(`rename table ${from} to ${to}`);
        await db.abort("open");
        expect(await db.rows("select id from items order by id")).toEqual([[1], [2]]);
      });

      it("restores an orphan only while its parent exists", async () => {
        await db.run(
          ...DIRECTORIES,
          `create table files (id int primary key, folder int,
           foreign key (folder) references folders (id))`,
          "set foreign_key_checks = 0",
          "insert into files values (7, 9)",
        );
        await db.guard("files");
        await db.prepare("fix", "update files set folder = 1");
        await expect(db.abort("fix")).rejects.toMatchObject(unsuitable("insert that row"));
        await db.run("insert into folders values (9, 9)");
        await db.abort("fix");
        expect(await db.rows("select * from files")).toEqual([[7, 9]]);
      });

      it("rejects a branch with more writes than it can undo in time", async () => {
        await db.run(...ITEMS);
        await db.guard("items");
        // Writing the undo records directly is much faster than firing the triggers.
        const records = Array.from({ length: 49_999 }, () => "('large', 'items', 'insert')");
        const fill = `insert into quorate_undo (branch, relation, kind) values ${records.join()}`;
        await expect(db.prepare("large", fill, "update items set n = 0")).rejects.toMatchObject(
          unsuitable("has written 50001 rows, and mysqlUndo can undo at most 50000"),
        );
        expect(await db.rows("select n from items")).toEqual([[10], [20]]);
      });

      describe("changes between a write and its undo", () => {
        beforeEach(async () => {
          await db.run(...ITEMS);
          await db.guard("items");
          await db.prepare(
            "open",
            "update items set n = 11 where id = 1",
            "delete from items where id = 2",
            "insert into items values (3, 30, 'three')",
          );
        });

        it("restores the remaining columns after one was dropped", async () => {
          await db.run("alter table items drop note");
          await db.abort("open");
          expect(await db.rows("select * from items")).toEqual([
            [1, 10],
            [2, 20],
          ]);
        });

        it("retains locks and images while the table is guarded again, twice", async () => {
          await db.run("alter table items add a int first");
          await db.guard("items");
          await db.prepare("second", "insert into items values (4, 4, 4, 'four')");
          await db.run("alter table items modify n bigint");
          await db.run(...(await db.undo.guardSql("items")));
          await db.guard("items");
          await expect(db.run("delete from items where id = 1")).rejects.toMatchObject(LOCKED);
          await db.abort("open");
          await db.abort("second");
          expect(await db.rows("select * from items")).toEqual([
            [null, 1, 10, "one"],
            [null, 2, 20, "two"],
          ]);
        });

        it.each([
          {
            change: "alter table items rename column note to text",
            report: /"id=2" in "items": .* lost the columns "note" and gained "text"/,
            repair: "alter table quorate_undo_items rename column note to text",
          },
          {
            change: "alter table items rename column id to item",
            report: /"id=3" in "items": .* rename or drop the same columns in "quorate_undo_items"/,
            repair: "alter table quorate_undo_items rename column id to item",
          },
          {
            change: "alter table items drop primary key",
            report: /primary key was dropped/,
            repair: "alter table items add primary key (id)",
          },
          {
            change: "alter table items modify note enum('one', 'three')",
            report: /"id=2" in "items": the table can no longer store/,
            repair: "alter table items modify note text",
          },
          {
            change: "alter table items add constraint large check (n > 10)",
            report: /"id=1" in "items": the server rejected it with .*large/,
            repair: "alter table items drop constraint large",
          },
          {
            change: "rename table items to wares",
            report: /"items": the table was dropped or renamed/,
            repair: "rename table wares to items",
          },
          {
            change: "create trigger bump before insert on items for each row set @n = new.n",
            report: /"id=2" in "items": the undo would fire other triggers; drop "bump"/,
            repair: "drop trigger bump",
          },
        ])(
          "stops and reports until it is repaired: $change",
          async ({ change, report, repair }) => {
            await db.run(change);
            await expect(db.abort("open")).rejects.toMatchObject(unsuitable(report));
            await db.run(repair);
            await db.abort("open");
            expect(await db.rows("select * from items")).toEqual([
              [1, 10, "one"],
              [2, 20, "two"],
            ]);
          },
        );

        it("changes nothing if a row was written without the triggers", async () => {
          await db.run(
            "set @quorate_branch = 'undo'",
            "update items set note = 'ONE' where id = 1",
          );
          const before = await db.dump("items");
          await expect(db.abort("open")).rejects.toMatchObject(
            unsuitable(/update of the row "id=1" in "items": the row was changed .* force/),
          );
          expect(await db.dump("items")).toEqual(before);
          await db.undo.finish("open", "commit");
          expect(await db.leftovers()).toEqual([]);
        });
      });

      describe("writes that could not be undone", () => {
        it.each([
          ["alter table items add extra int", "has changed since"],
          ["alter table items modify n bigint", "has changed since"],
          ["alter table items modify code int null", "has changed since"],
          ["alter table items add unique (n)", "has changed since"],
          ["drop trigger quorate_items_delete", "is not guarded"],
          ["create trigger own after delete on items for each row set @n = 1", "other triggers"],
          ["alter table items engine = MyISAM", "its engine is MyISAM"],
        ])("rejects a branch after: %s", async (change, reason) => {
          const write = "update items set n = n + id";
          await db.run(...ITEMS, "alter table items add code int not null default 0");
          await db.guard("items");
          await db.prepare("before", write);
          await db.abort("before");
          await db.run(change);
          await expect(db.prepare("after", write)).rejects.toMatchObject(unsuitable(reason));
          expect(await db.leftovers()).toEqual([]);
        });

        it("rejects truncate and an unfinished inner transaction, and undoes a finished one", async () => {
          await db.run(...ITEMS);
          await db.guard("items");
          const before = await db.dump("items");
          const write = "update items set n = n + 1";
          for (const sql of ["truncate items", "begin"]) {
            await expect(db.prepare(sql, write, sql)).rejects.toMatchObject({ code: "unsuitable" });
          }
          await db.prepare(
            "inner",
            "begin",
            write,
            "commit",
            "begin",
            "delete from items",
            "rollback",
          );
          await db.abort("inner");
          expect(await db.dump("items")).toEqual(before);
        });

        it("rejects a branch that writes an unguarded table or disables the triggers", async () => {
          await db.run(...ITEMS, ...DIRECTORIES);
          await db.guard("items");
          const before = await db.dump("items", "folders");
          await expect(db.prepare("a", "update low_priority folders set code = 2")).rejects.toThrow(
            'call guard("folders")',
          );
          await expect(
            db.prepare("b", "set @quorate_branch = null", "delete from items"),
          ).rejects.toThrow("has changed @quorate_branch");
          expect(await db.dump("items", "folders")).toEqual(before);
          await db.prepare("reader", "select * from folders");
        });

        it.each([
          ["table other (id int primary key)", "no such table"],
          ["view subject as select 1 as id", "its type is VIEW"],
          ["table subject (id int)", "no primary key"],
          ["table subject (id int primary key) engine = MyISAM", "its engine is MyISAM"],
          ["table subject (id int primary key, quorate_side int)", "are reserved"],
          [
            `table subject (id int primary key, up int,
             foreign key (up) references subject (id) on delete set null)`,
            "change them to RESTRICT",
          ],
        ])("guard rejects: create %s", async (definition, reason) => {
          await db.run(`create ${definition}`);
          await expect(db.undo.guard("subject")).rejects.toMatchObject(unsuitable(reason));
          await expect(db.undo.guardSql("subject")).rejects.toMatchObject(unsuitable(reason));
        });
      });

      it("computes a generated column in the pool's time zone", async () => {
        const local = connect(db.name);
        local.pool.pool.on("connection", (each) => each.query("set time_zone = '+09:00'"));
        await local.run(
          `create table visits (id int primary key, at timestamp null,
           day date generated always as (date(at)) stored)`,
          "insert into visits (id, at) values (1, '2026-05-02 01:00:00')",
        );
        await local.guard("visits");
        const before = await db.dump("visits");
        await local.prepare("visit", "delete from visits");
        await local.abort("visit");
        expect(await db.dump("visits")).toEqual(before);
      });

      it("accepts triggers that copy timestamps in local time, and upgrades them on MySQL", async () => {
        await db.run(
          "create table visits (id int primary key, at timestamp null)",
          "set time_zone = '+00:00'",
          "insert into visits values (1, '2026-10-25 01:30:00')",
        );
        await db.undo.check();
        const statements = await db.undo.guardSql("visits");
        await db.run(...statements.map((sql) => sql.replaceAll(/\/\*\+.*?\*\/ /g, "")));
        await db.prepare("earlier", "insert into visits values (2, null)");
        await db.guard("visits");
        await db.abort("earlier");
        await db.prepare("later", "set time_zone = 'Summer'", "delete from visits");
        await db.abort("later");
        expect(await db.rows("select unix_timestamp(at) from visits")).toEqual([[1_792_891_800]]);
      });

      it("guards tables with long names, and rejects names that cannot be told apart", async () => {
        const names = ["a".repeat(63) + "1", "a".repeat(63) + "2", "Twin"];
        await db.run(...names.map((name, at) => `create table ${name} (id${at} int primary key)`));
        await db.guard(...names);
        await db.prepare("all", ...names.map((name) => `insert into ${name} values (1)`));
        await db.abort("all");
        expect(await db.dump(...names)).toEqual([]);
        await db.run("create table twin (id int primary key)");
        await expect(db.guard("twin")).rejects.toMatchObject(unsuitable("differs only in case"));
        await expect(db.undo.guard(7 as never)).rejects.toMatchObject({ code: "invalid-option" });
      });

      describe("without DDL privileges", () => {
        const DML = "select, insert, update, delete";

        it("runs on the schema and the guard SQL of a migration", async () => {
          await db.run(...ITEMS, ...DIRECTORIES);
          const app = await connectWith(`${DML}, execute`);
          await expect(app.undo.check()).rejects.toMatchObject(
            unsuitable("quorate-transactions schema"),
          );
          const statements = await app.undo.guardSql("items");
          expect(await db.ownTables()).toEqual([]);
          await db.run(MYSQL_ACTIONS_TABLE, ...MYSQL_UNDO_SCHEMA, ...statements, ...statements);
          expect(await db.ownTables()).toHaveLength(4);

          await app.undo.check();
          await app.guard("items");
          await expect(app.guard("folders")).rejects.toMatchObject(
            unsuitable('guardSql("folders")'),
          );
          const before = await db.dump("items");
          await app.prepare("app", "update items set n = 0");
          await app.abort("app");
          expect(await db.dump("items")).toEqual(before);
        });

        it.each([`${DML}, execute`, `${DML}, trigger`])(
          "never cascades into a database that the user cannot see: %s",
          async (privileges) => {
            const hidden = await createDatabase();
            await db.run(...DIRECTORIES);
            await db.guard("folders");
            const app = await connectWith(privileges);
            await app.undo.check();
            await app.prepare("new", "insert into folders values (2, 2)");
            await hidden.run(
              `create table files (id int primary key, folder int,
               foreign key (folder) references ${db.name}.folders (id) on delete cascade)`,
              "insert into files values (1, 2)",
            );
            await expect(app.abort("new")).rejects.toMatchObject(unsuitable("files"));
            expect(await hidden.rows("select * from files")).toEqual([[1, 2]]);
            await hidden.run("drop table files");
            await app.abort("new");
          },
        );
      });

      it("returns the same results as without triggers, and leaves nothing behind", async () => {
        await db.run("create table notes (id int auto_increment primary key, n int)");
        await db.guard("notes");
        for (const [at, { pool }] of [db, await createDatabase()].entries()) {
          await using tx = createTransactions({
            name: "shop",
            decisions: mysqlDecisions(pool),
            participants: { shop: db.undo },
          });
          await tx.start();
          const outcome = await tx.run(async ({ shop }) => {
            const [added] = await shop.query<ResultSetHeader>(
              "insert into notes (n) values (1), (2)",
            );
            const [last] = await shop.query<RowDataPacket[]>("select last_insert_id() as id");
            return [added.affectedRows, added.insertId, last[0]?.["id"]];
          });
          expect(outcome).toMatchObject({ kind: "committed", value: [2, 2 * at + 1, 2 * at + 1] });
          const rejected = await tx.run(async ({ shop }) => {
            await shop.query("delete from notes");
            throw new Error("declined");
          });
          expect(rejected.kind).toBe("rejected");
          expect(await db.rows("select id from notes")).toHaveLength(2 * at + 2);
          expect(await db.leftovers()).toEqual([]);
        }
      });
    },
  );
});
