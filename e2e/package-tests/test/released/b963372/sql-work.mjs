// The application that PostgreSQL and MariaDB share. Its SQL is valid in both.
import { writeSagas, writeTransactions } from "./interrupted-work.mjs";

const hold = {
  try: (db, { id, count }) => db.query(`insert into holds values ('${id}', ${count}, 'held')`),
  confirm: (db, { id }) => db.query(`update holds set state = 'confirmed' where id = '${id}'`),
  cancel: (db, { id }) => db.query(`update holds set state = 'cancelled' where id = '${id}'`),
};

/** The statement that the prepared transaction of `id` has run. */
export const insertOrder = (id) => `insert into orders values ('${id}')`;

/** Each transaction has a prepared branch, an action, and an insert, update and delete with undo records. */
export async function writeSqlWork(pool, decisions, direct, undo) {
  await pool.query("create table orders (id varchar(30) primary key)");
  await pool.query("create table holds (id varchar(30) primary key, count int, state varchar(30))");
  await pool.query("create table items (id varchar(30) primary key, dish varchar(30))");
  for (const id of ["done", "decided", "aborted", "undecided"]) {
    await pool.query(`insert into items values ('${id}/updated', 'Käse'), ('${id}/deleted', null)`);
  }
  await undo.guard("items");
  await writeTransactions(decisions, { direct: direct(pool, { hold }), undo }, async (t, id) => {
    await t.direct.query(insertOrder(id));
    await t.direct.try("hold", { id, count: 2 });
    await t.undo.query(`insert into items values ('${id}/inserted', 'tea')`);
    await t.undo.query(`update items set dish = 'soup' where id = '${id}/updated'`);
    await t.undo.query(`delete from items where id = '${id}/deleted'`);
  });
  await writeSagas(decisions);
}
