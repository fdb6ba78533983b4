/**
 * A Prisma client is tied to one adapter, and batches concurrent queries of all its callers. So
 * transactions cannot share one. Creating one takes tens of milliseconds, so each client is lent
 * to one branch at a time and then reused.
 */
import { describeValue } from "@quorate/runtime/options/internal";
import type { WithBranch } from "../participant.ts";
import type { PostgresBranch } from "../postgres/postgres-branch.ts";
import type { PostgresHandle, PostgresPool } from "../postgres/postgres-client.ts";
import { bindingOf, postgresHandle } from "../postgres/postgres-handle.ts";
import { TransactionsError } from "../transactions-error.ts";

/** The members of a `PrismaClient` that `prismaClients` uses. */
export interface BindablePrismaClient {
  readonly $extends: unknown;
  readonly $transaction: unknown;
}

interface PrismaClient {
  readonly $on?: unknown;
  $executeRawUnsafe(sql: string): Promise<unknown>;
  $extends(extension: object): unknown;
  $transaction(...args: unknown[]): Promise<unknown>;
}

interface Operation {
  readonly args: unknown;
  readonly query: (args: unknown) => Promise<unknown>;
}

interface Loan {
  readonly branch: PostgresBranch;
  readonly use: WithBranch;
  /** The client as this branch sees it. It rejects all calls once the branch has ended. */
  view?: unknown;
  /** Operations and interactive transactions that have not settled. */
  inFlight: number;
}

const PROBE_RESULT = { rowCount: 0, rows: [], fields: [] };

/**
 * Returns a function that provides a client of Prisma 7 for a participant's branch. Call
 * `prismaClients` once, and its result in each transaction. Prisma 8 takes the handle directly.
 *
 * @param create Creates a client on the given pool, without extensions:
 * `(pool) => new PrismaClient({ adapter: new PrismaPg(pool) })`. Called when all earlier
 * clients are in use, so about once for each connection of the participant's pool.
 * @throws {TransactionsError} `invalid-option`.
 */
export function prismaClients<Client extends BindablePrismaClient>(
  create: (pool: any) => Client,
): (handle: PostgresHandle<unknown>) => Promise<Client> {
  if (typeof create !== "function") {
    const message = `prismaClients() needs a function, but got ${describeValue(create)}`;
    throw new TransactionsError("invalid-option", message);
  }
  const clients = new Set<LentClient>();
  return async (handle) => {
    const { pool, use } = bindingOf(handle, "the result of prismaClients()");
    // Waiting for the branch's connection first limits the number of clients.
    return use(async (begun) => {
      const branch = begun as PostgresBranch;
      const client =
        [...clients].find((each) => each.isLentTo(branch)) ??
        [...clients].find((each) => each.isFree()) ??
        new LentClient(pool, create);
      clients.add(client);
      try {
        return (await client.lendTo(branch, use)) as Client;
      } catch (error) {
        clients.delete(client);
        throw error;
      }
    });
  };
}

class LentClient {
  readonly #client: PrismaClient;
  readonly #verified: Promise<void>;
  #loan: Loan | undefined;

  constructor(pool: PostgresPool, create: (pool: unknown) => unknown) {
    // The first query is the probe of `#verify`. It gets an empty result without reaching the
    // database. All later queries run in the branch of the current loan.
    let isProbed = false;
    const use: WithBranch = async (work) => {
      if (isProbed) return this.#loan!.use(work);
      isProbed = true;
      return PROBE_RESULT as never;
    };
    this.#client = create(postgresHandle(pool, use)) as PrismaClient;
    this.#verified = this.#verify(() => isProbed);
  }

  /** Checks with a probe query that the client uses the given pool, and not the application's. */
  async #verify(isProbed: () => boolean): Promise<void> {
    // Extended clients have no `$on`. Their hooks could bypass the view's check for `over`.
    if (typeof this.#client?.$on === "function") await this.#client.$executeRawUnsafe("select");
    if (isProbed()) return;
    const message =
      "the function given to prismaClients() must return a new PrismaClient without extensions, " +
      "whose adapter is new PrismaPg(pool) with the pool that the function receives";
    throw new TransactionsError("invalid-option", message);
  }

  isLentTo(branch: PostgresBranch): boolean {
    return this.#loan?.branch === branch;
  }

  /**
   * Whether the client can be lent again. An operation that is still in flight prevents that,
   * because it would continue in the next branch.
   */
  isFree(): boolean {
    return !this.#loan || (!this.#loan.branch.isOpen && this.#loan.inFlight === 0);
  }

  /** Returns the branch's view of the client. */
  async lendTo(branch: PostgresBranch, use: WithBranch): Promise<unknown> {
    if (this.#loan?.branch !== branch) this.#loan = { branch, use, inFlight: 0 };
    const loan = this.#loan;
    await this.#verified;
    return (loan.view ??= this.#createView(loan));
  }

  #createView(loan: Loan): unknown {
    const client = this.#client;
    const track = async (call: () => Promise<unknown>): Promise<unknown> => {
      if (!loan.branch.isOpen) throw over();
      loan.inFlight++;
      try {
        return await call();
      } finally {
        loan.inFlight--;
      }
    };
    return client.$extends({
      query: { $allOperations: ({ args, query }: Operation) => track(() => query(args)) },
      client: {
        $transaction(...args: unknown[]) {
          return track(() => client.$transaction.apply(this, args));
        },
        $disconnect: async () => {},
      },
    });
  }
}

function over(): TransactionsError {
  const message = "this Prisma client was used outside its transaction; await all of its queries";
  return new TransactionsError("over", message);
}
