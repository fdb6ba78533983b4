import pg from "pg";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { createLocks } from "../src/index.ts";
import { createPostgresStore, postgresSchema } from "../src/postgres/index.ts";
import { onServer } from "./servers/on-server.ts";
import { configOf, joinQueue, PG, POSTGRES, poolOf, runAsAdmin } from "./servers/postgres.ts";

onServer(POSTGRES, (bench) => {
  const admin = (text: string) => runAsAdmin(bench.server.port, text);

  describe("the schema", () => {
    /** Installs the schema as it was before records were added. */
    const installOutdated = (schema: string) =>
      admin(`${postgresSchema(schema)};
        DROP FUNCTION ${schema}.read_record, ${schema}.write_record; DROP TABLE ${schema}.records`);

    it("can be installed in advance with postgresSchema, by several clients concurrently", async () => {
      await Promise.all([1, 2, 3].map(() => admin(postgresSchema("in_advance"))));
      await using app = PG.open(
        { port: bench.server.port },
        { schema: "in_advance", createSchema: false },
      );
      await expect(app.store.openSession(5_000)).resolves.toMatchObject({ ttlMs: 5_000 });
    });

    it("is upgraded by the first connection, and its locks stay held", async () => {
      const { port } = bench.server;
      await installOutdated("upgraded");
      await using before = PG.open({ port }, { schema: "upgraded", createSchema: false });
      const { place, token } = await joinQueue(before.store, "held");
      await expect(before.store.readRecord!("held")).rejects.toThrow('postgresSchema("upgraded")');

      await using after = PG.open({ port }, { schema: "upgraded" });
      expect(await after.store.contenders("held", 2)).toMatchObject([{ token }]);
      expect(await before.store.writeRecord!(place, token, "done")).toBe("written");
      expect(await after.store.readRecord!("held")).toBe("done");
    });

    it.each([true, false])(
      "works for locks if the role may not upgrade it, with createSchema: %s",
      async (createSchema) => {
        const schema = `limited_${createSchema}`;
        const grantTables = `GRANT SELECT, INSERT, UPDATE, DELETE ON ALL TABLES IN SCHEMA ${schema} TO ${schema}`;
        await installOutdated(schema);
        await admin(`CREATE ROLE ${schema} LOGIN; GRANT USAGE ON SCHEMA ${schema} TO ${schema};
          GRANT USAGE ON SEQUENCE ${schema}.tokens TO ${schema}; ${grantTables}`);
        await using app = PG.open(
          { port: bench.server.port, user: schema },
          { schema, createSchema },
        );
        const { place, token } = await joinQueue(app.store, "held");
        const refusal = (text: RegExp) => ({
          code: "refused",
          message: expect.stringMatching(text) as string,
        });

        const outdated = refusal(/does not exist. Run the SQL from postgresSchema/);
        await expect(app.store.readRecord!("held")).rejects.toMatchObject(outdated);
        await expect(app.store.writeRecord!(place, token, "done")).rejects.toMatchObject(outdated);
        await admin(postgresSchema(schema));
        const forbidden = refusal(/permission denied for table records.* grant this role/);
        await expect(app.store.readRecord!("held")).rejects.toMatchObject(forbidden);
        expect(await app.store.keepAlive(place.sessionId)).toMatchObject({ ttlMs: 600_000 });
        await admin(grantTables);
        expect(await app.store.writeRecord!(place, token, "done")).toBe("written");
      },
    );

    it.each([true, false])(
      "decides tries if it lacks join_if_free, with createSchema: %s",
      async (createSchema) => {
        const schema = `tries_${createSchema}`;
        await admin(`${postgresSchema(schema)}; DROP FUNCTION ${schema}.join_if_free`);
        await using app = PG.open({ port: bench.server.port }, { schema, createSchema });
        await using locks = createLocks(app.store);
        const held = await Promise.all([1, 2, 3].map(() => locks.mutex("m").tryAcquire()));
        expect(held.filter(Boolean)).toHaveLength(1);
        const [{ exists }] = await admin(
          `SELECT to_regproc('${schema}.join_if_free') IS NOT NULL AS exists`,
        );
        expect(exists).toBe(createSchema);
      },
    );

    it("finds expired sessions by index, however many are alive", async () => {
      await admin(`${postgresSchema("many")};
        INSERT INTO many.sessions
          SELECT n, '1 hour', now() + interval '1 hour' FROM generate_series(1, 10000) n;
        ANALYZE many.sessions`);
      const [reap] = await admin("SELECT prosrc FROM pg_proc WHERE oid = 'many.reap'::regproc");
      const plan = await admin(`EXPLAIN ${String(reap!["prosrc"]).replaceAll(/BEGIN|END/g, "")}`);
      const lines = plan.map((row) => String(row["QUERY PLAN"]).trim());
      expect(lines).toContainEqual(expect.stringMatching(/^Index Cond: \(ends_at <= /));
      expect(lines.join()).not.toContain("Seq Scan");
    });
  });

  it("frees a lock whose session expired after more sessions than one call deletes", async () => {
    await using app = PG.open(
      { port: bench.server.port },
      { schema: "reaped", requestTimeoutMs: 60_000 },
    );
    await joinQueue(app.store, "held");
    await admin(`UPDATE reaped.sessions SET ends_at = now() - interval '1 minute';
      INSERT INTO reaped.sessions
      SELECT n, '1 hour', now() - interval '1 hour' FROM generate_series(1, 550) n`);
    await using locks = createLocks(app.store, { ttlMs: 600_000 });
    const { token } = await locks.mutex("held").acquire();
    expect(await app.store.contenders("held", 2)).toMatchObject([{ token }]);
    expect(await admin("SELECT id FROM reaped.sessions WHERE ends_at < now()")).toEqual([]);
  });

  it("a contender cannot be removed until its record write has committed", async () => {
    await using app = PG.open({ port: bench.server.port }, { requestTimeoutMs: 60_000 });
    const { place, token } = await joinQueue(app.store, "writing");
    const writer = new pg.Client(configOf(bench.server.port));
    await writer.connect();
    onTestFinished(() => writer.end());
    await writer.query("BEGIN");
    const write = "SELECT quorate_locks.write_record('writing', $1, $1, $2, 'done')";
    await writer.query(write, [place.id, String(token)]);

    const closed = app.store.closeSession(place.sessionId);
    const blocked = "SELECT FROM pg_stat_activity WHERE wait_event_type = 'Lock'";
    await vi.waitFor(async () => expect(await admin(blocked)).toHaveLength(1), { timeout: 20_000 });
    await writer.query("COMMIT");
    await closed;
    expect(await app.store.readRecord!("writing")).toBe("done");
  });

  it("rejects a database whose default isolation level is not READ COMMITTED", async () => {
    await admin("CREATE DATABASE snapshots");
    await admin("ALTER DATABASE snapshots SET default_transaction_isolation TO serializable");
    await using app = PG.open({ port: bench.server.port, database: "snapshots" });
    await expect(app.store.openSession(5_000)).rejects.toThrow(/READ COMMITTED/);
  });

  it.each(["off", "local", "remote_write"])(
    "raises synchronous_commit from %s to on",
    async (level) => {
      await admin(postgresSchema());
      const options = `-c synchronous_commit=${level}`;
      const pool = new pg.Pool({ ...configOf(bench.server.port), options });
      onTestFinished(() => pool.end());
      const { rows } = await pool.query(
        "SELECT quorate_locks.enter(), current_setting('synchronous_commit') AS level",
      );
      expect(rows).toMatchObject([{ level: "on" }]);
    },
  );

  it("lowers its guarantees if failover is synchronous but no standby is configured", async () => {
    await using app = PG.open({ port: bench.server.port }, { failover: "synchronous" });
    await app.store.openSession(5_000);
    const caveat = expect.stringContaining("is empty") as string;
    expect(app.store.guarantees).toMatchObject({ fencing: false, quorum: false, caveat });
  });

  it("notices a synchronous standby that is removed while a session runs", async () => {
    await admin(`CREATE ROLE named SUPERUSER LOGIN; ${postgresSchema("standby")};
      CREATE OR REPLACE FUNCTION standby.enter() RETURNS void LANGUAGE sql AS ''`);
    const setStandbys = async (names: string) => {
      await admin(`ALTER SYSTEM SET synchronous_standby_names = '${names}'`);
      await admin("SELECT pg_reload_conf()");
    };
    // No standby exists, so these commits must not wait for one.
    await admin("ALTER ROLE named SET synchronous_commit = local");
    const options = { failover: "synchronous", schema: "standby" } as const;
    await using app = PG.open({ port: bench.server.port, user: "named" }, options);
    const { id } = await app.store.openSession(3_600_000);
    const quorum = () => app.store.keepAlive(id).then(() => app.store.guarantees.quorum);
    await setStandbys("absent");
    try {
      await expect.poll(quorum).toBe(true);
    } finally {
      await setStandbys("");
    }
    await expect.poll(quorum).toBe(false);
  });

  it.each([
    [{}, false],
    [{ failover: "synchronous" }, false],
    [{ failover: "none" }, true],
    [{ allowLostTicks: true }, true],
  ] as const)("with %o and no standby, accepts atMostOnce: %s", async (options, isAccepted) => {
    await using app = PG.open({ port: bench.server.port }, options);
    await using locks = createLocks(app.store);
    const once = locks.once(JSON.stringify(options), 1, () => {}, { atMostOnce: true });
    if (isAccepted) expect(await once).toMatchObject({ kind: "completed" });
    else await expect(once).rejects.toThrow("allowLostTicks");
  });

  it("fails a waiting call if the disk stays full", async () => {
    await admin(`${postgresSchema("no_space")};
      CREATE OR REPLACE FUNCTION no_space.enter() RETURNS void LANGUAGE plpgsql
      AS 'BEGIN RAISE disk_full; END'`);
    await using app = PG.open({ port: bench.server.port }, { schema: "no_space" });
    await using locks = createLocks(app.store, { onRetry: () => {} });
    await expect(locks.mutex("m").acquire()).rejects.toMatchObject({ code: "refused" });
  });

  it.each([
    ["may not create the schema", "app", "", "permission denied"],
    [
      "is read-only",
      "frozen",
      "ALTER ROLE frozen SET default_transaction_read_only TO on",
      "read-only",
    ],
  ])(
    "an acquisition fails with the server's message if the role %s",
    async (_, user, setup, text) => {
      await admin(`CREATE ROLE ${user} LOGIN; ${setup}`);
      await using app = PG.open({ port: bench.server.port, user }, { schema: "absent" });
      await expect(createLocks(app.store).mutex("m").acquire()).rejects.toMatchObject({
        code: "refused",
        cause: { message: expect.stringContaining(text) as string },
      });
    },
  );

  it("a server that is briefly read-only delays an acquisition", async () => {
    const setReadOnly = (value: string): Promise<unknown> =>
      admin(`ALTER ROLE switching SET default_transaction_read_only TO ${value}`);
    await admin("CREATE ROLE switching LOGIN SUPERUSER");
    await using app = PG.open({ port: bench.server.port, user: "switching" });
    let recovering: Promise<unknown> | undefined;
    const onRetry = ({ message }: Error): void => {
      if (message.includes("read-only")) recovering ??= setReadOnly("off");
    };
    await using locks = createLocks(app.store, { onRetry });
    await locks.mutex("switchover").run(() => {});
    await setReadOnly("on");
    await admin(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE usename = 'switching'`);
    // A connection that the server has not closed yet is still writable.
    const isRejected = (): boolean => recovering !== undefined;
    while (!isRejected()) await locks.mutex("switchover").run(() => {});
    await expect(locks.mutex("switchover").run(() => "held")).resolves.toBe("held");
  });

  it("an acquisition fails if the pool has been ended", async () => {
    const pool = poolOf(bench.server.port);
    await using store = createPostgresStore(pool);
    await pool.end();
    await expect(createLocks(store).mutex("m").acquire()).rejects.toThrow("after pool.end()");
  });

  it("the process and its locks survive when the server terminates all connections", async () => {
    await using app = PG.open({ port: bench.server.port });
    await using locks = createLocks(app.store);
    await locks.mutex("terminated").run(() => app.query("SELECT 1"));
    await admin(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
      WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()`);
    await expect(locks.mutex("terminated").run(() => "held")).resolves.toBe("held");
  });
});
