import pg from "pg";

/** Opens all connections at once, so that a late one does not look like a leak. */
export async function openPool(port) {
  const pool = new pg.Pool({
    host: "127.0.0.1",
    port,
    user: "postgres",
    max: 5,
    idleTimeoutMillis: 0,
  });
  await Promise.all(Array.from({ length: pool.options.max }, () => pool.query("SELECT 1")));
  return pool;
}

/** Counts the rows of all tables. */
export async function countRows(pool) {
  const tables = await pool.query("SELECT relid::regclass AS name FROM pg_stat_user_tables");
  const counts = tables.rows.map(({ name }) => `(SELECT count(*) FROM ${name})`);
  const { rows } = await pool.query(`SELECT ${counts.join(" + ")} AS total`);
  return Number(rows[0].total);
}
