/** Five ORMs behind one interface, so that one suite can test them all. */
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { PrismaPg } from "@prisma/adapter-pg";
import prisma from "@prisma/orm-postgres/runtime";
import { drizzle, type NodePgQueryResultHKT } from "drizzle-orm/node-postgres";
import { integer, type PgDatabase, pgTable, text } from "drizzle-orm/pg-core";
import type { Knex } from "knex";
import { Kysely, PostgresDialect, sql } from "kysely";
import type pg from "pg";
import { BaseEntity, type DataSource, type EntityManager, EntitySchema } from "typeorm";
import { bindKnex, bindTypeorm } from "@quorate/transactions";
import { contract } from "./prisma-contract.ts";

export const TABLES = `create table orders (id serial primary key, item text not null);
  create table lines (id int primary key, "orderId" int not null references orders)`;

const PRISMA_SCHEMA = `
generator client {
  provider = "prisma-client"
  output = "./generated"
  moduleFormat = "esm"
  importFileExtension = "ts"
}
datasource db {
  provider = "postgresql"
}
model Order {
  id Int @id @default(autoincrement())
  item String
  lines Line[]
  @@map("orders")
}
model Line {
  id Int @id
  orderId Int
  order Order @relation(fields: [orderId], references: [id])
  @@map("lines")
}`;

export interface Db {
  insert(id: number): Promise<unknown>;
  has(id: number): Promise<boolean>;
  raw(statement: string): Promise<unknown>;
  /** Runs the ORM's own transaction, or its nested transaction inside one. */
  transaction(work: (inner: Db) => Promise<unknown>, isSerializable?: boolean): Promise<unknown>;
}

/** The application's long-lived objects. Prisma's types exist only after generation. */
export interface App {
  readonly knex: Knex;
  readonly dataSource: DataSource;
  readonly prismaIn: (handle: pg.Pool) => Promise<any>;
}

export const Order = new EntitySchema<{ id: number; item: string; lines: Promise<unknown[]> }>({
  name: "orders",
  columns: { id: { type: "int", primary: true }, item: { type: "text" } },
  relations: { lines: { type: "one-to-many", target: "lines", inverseSide: "order", lazy: true } },
});

export const Line = new EntitySchema<{ id: number; order: { id: number } }>({
  name: "lines",
  columns: { id: { type: "int", primary: true } },
  relations: { order: { type: "many-to-one", target: "orders" } },
});

/** An Active Record entity on the table `orders`. */
export class ActiveOrder extends BaseEntity {
  declare id: number;
  declare item: string;

  override async save(): Promise<this> {
    await Promise.resolve();
    return super.save();
  }
}

export const ActiveOrderSchema = new EntitySchema<ActiveOrder>({
  name: "ActiveOrder",
  target: ActiveOrder,
  tableName: "orders",
  columns: { id: { type: "int", primary: true }, item: { type: "text" } },
});

/** Generates `directory/generated/client.ts`, and returns a function that creates a client. */
export async function generatePrisma(directory: string): Promise<(pool: pg.Pool) => any> {
  await writeFile(join(directory, "schema.prisma"), PRISMA_SCHEMA);
  const cli = join(import.meta.dirname, "../node_modules/@prisma/prisma7/build/prisma7.js");
  const env = { ...process.env, CHECKPOINT_DISABLE: "1" };
  await promisify(execFile)(process.execPath, [cli, "generate"], { cwd: directory, env });
  const { PrismaClient } = await import(join(directory, "generated/client.ts"));
  return (pool) => new PrismaClient({ adapter: new PrismaPg(pool) });
}

const orders = pgTable("orders", { id: integer().primaryKey(), item: text().notNull() });

function fromDrizzle(db: PgDatabase<NodePgQueryResultHKT>): Db {
  return {
    insert: async (id) => db.insert(orders).values({ id, item: "soup" }),
    has: async (id) => (await db.select().from(orders)).some((row) => row.id === id),
    raw: async (statement) => db.execute(statement),
    transaction: (work, isSerializable) =>
      db.transaction(
        (inner) => work(fromDrizzle(inner)),
        isSerializable ? { isolationLevel: "serializable" } : undefined,
      ),
  };
}

/** Kysely nests only through explicit savepoints. */
function fromKysely(db: Kysely<any>): Db {
  return {
    insert: (id) => db.insertInto("orders").values({ id, item: "soup" }).execute(),
    has: async (id) =>
      (await db.selectFrom("orders").select("id").where("id", "=", id).execute()).length > 0,
    raw: (statement) => sql.raw(statement).execute(db),
    transaction: async (work, isSerializable) => {
      if (!db.isTransaction) {
        const builder = db.transaction();
        const configured = isSerializable ? builder.setIsolationLevel("serializable") : builder;
        return configured.execute((inner) => work(fromKysely(inner)));
      }
      await sql`savepoint nested`.execute(db);
      try {
        return await work(fromKysely(db));
      } catch (error) {
        await sql`rollback to nested`.execute(db);
        throw error;
      } finally {
        await sql`release nested`.execute(db);
      }
    },
  };
}

function fromKnex(db: Knex): Db {
  return {
    insert: async (id) => db("orders").insert({ id, item: "soup" }),
    has: async (id) => (await db("orders").where({ id })).length > 0,
    raw: async (statement) => db.raw(statement),
    transaction: (work, isSerializable) =>
      db.transaction(
        (inner) => work(fromKnex(inner)),
        isSerializable ? { isolationLevel: "serializable" } : {},
      ),
  };
}

function fromTypeorm(db: EntityManager): Db {
  return {
    insert: (id) => db.getRepository(Order).save({ id, item: "soup" }),
    has: (id) => db.existsBy(Order, { id }),
    raw: (statement) => db.query(statement),
    transaction: (work, isSerializable) =>
      isSerializable
        ? db.transaction("SERIALIZABLE", (inner) => work(fromTypeorm(inner)))
        : db.transaction((inner) => work(fromTypeorm(inner))),
  };
}

function fromPrisma7(db: any): Db {
  return {
    insert: async (id) => db.order.createMany({ data: [{ id, item: "soup" }] }),
    has: async (id) => (await db.order.findUnique({ where: { id } })) !== null,
    raw: async (statement) => db.$executeRawUnsafe(statement),
    transaction: (work, isSerializable) =>
      db.$transaction((inner: unknown) => work(fromPrisma7(inner)), {
        maxWait: 60_000,
        timeout: 60_000,
        ...(isSerializable && { isolationLevel: "Serializable" }),
      }),
  };
}

export function createPrisma8(pool: pg.Pool) {
  return prisma({ contract, pg: pool, verifyContractSignature: false });
}

function fromPrisma8(db: any): Db {
  return {
    insert: async (id) => db.orm.public.Order.create({ id, item: "soup" }),
    has: async (id) => (await db.orm.public.Order.where({ id }).first()) !== null,
    raw: async (statement) => {
      const template = Object.assign([statement], { raw: [statement] });
      return db.execute(db.raw.sql(template).affectedCount().build());
    },
    transaction: async (work, isSerializable) =>
      db.transaction(
        (inner: unknown) => work(fromPrisma8(inner)),
        ...(isSerializable ? [{ isolationLevel: "Serializable" }] : []),
      ),
  };
}

export const ORMS: Record<string, (app: App, handle: pg.Pool) => Promise<Db>> = {
  Drizzle: async (_app, client) => fromDrizzle(drizzle({ client })),
  Kysely: async (_app, pool) => fromKysely(new Kysely({ dialect: new PostgresDialect({ pool }) })),
  Knex: async (app, handle) => fromKnex(bindKnex(app.knex, handle)),
  TypeORM: async (app, handle) => fromTypeorm(bindTypeorm(app.dataSource, handle).manager),
  "Prisma 7": async (app, handle) => fromPrisma7(await app.prismaIn(handle)),
  "Prisma 8": async (_app, handle) => fromPrisma8(createPrisma8(handle)),
};
