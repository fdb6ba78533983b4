import type pg from "pg";
import { dbos } from "../test/peers/peers.ts";
import { type Bank, CLIENTS, type Teller, type Transfer } from "./bank.ts";

/** The parts of the DBOS packages that this benchmark uses. */
interface Sdk {
  readonly DBOS: {
    registerWorkflow(work: Transfer, options: { readonly name: string }): Transfer;
    setConfig(config: Readonly<Record<string, unknown>>): void;
    launch(): Promise<void>;
    shutdown(): Promise<void>;
  };
}

interface DataSource {
  runTransaction(work: () => Promise<void>, options: { readonly name: string }): Promise<void>;
}

interface Postgres {
  readonly PostgresDataSource: {
    new (name: string, options: Readonly<Record<string, unknown>>): DataSource;
    client(sql: TemplateStringsArray, ...values: readonly unknown[]): Promise<unknown>;
  };
}

/** Runs transfers as a DBOS workflow. DBOS stores its tables on one of the bank's servers. */
export async function startDbos(bank: Bank): Promise<Teller> {
  const { DBOS } = dbos.load("@dbos-inc/dbos-sdk") as Sdk;
  const { PostgresDataSource } = dbos.load("@dbos-inc/postgres-datasource") as Postgres;
  const source = (name: string, { options: { host, port, user } }: pg.Pool): DataSource =>
    new PostgresDataSource(name, { host, port, user, max: 2 * CLIENTS, onnotice: () => {} });
  const north = source("north", bank.north);
  const south = source("south", bank.south);
  // DBOS records each transaction's completion in that transaction, so it takes effect once.
  const add = (cents: number, id: number) => async (): Promise<void> => {
    await PostgresDataSource.client`update accounts set cents = cents + ${cents} where id = ${id}`;
  };
  const transfer = DBOS.registerWorkflow(
    async (account) => {
      await north.runTransaction(add(-1, account), { name: "take" });
      try {
        await south.runTransaction(add(1, account), { name: "give" });
      } catch (error) {
        await north.runTransaction(add(1, account), { name: "give back" });
        throw error;
      }
    },
    { name: "transfer" },
  );
  const { host, port, user } = bank.north.options;
  DBOS.setConfig({
    name: "bench",
    systemDatabaseUrl: `postgresql://${user}@${host}:${port}/dbos`,
    systemDatabasePoolSize: 2 * CLIENTS,
    logLevel: "error",
    runAdminServer: false,
  });
  await DBOS.launch();
  return { transfer, stop: () => DBOS.shutdown() };
}
