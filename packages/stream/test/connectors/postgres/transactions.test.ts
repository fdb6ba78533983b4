import { EventEmitter } from "node:events";
import * as fc from "fast-check";
import type { ClientBase, Pool } from "pg";
import { describe, expect, it } from "vitest";
import { inTransaction, writeNamed } from "../../../src/connectors/postgres/transactions.ts";

/** A pool whose client follows PostgreSQL's transaction rules. A `BAD …` statement fails. */
class FakePool {
  /** How each transaction ended, and whether its client was returned or dropped. */
  readonly log: string[] = [];

  async connect(): Promise<unknown> {
    let state: "none" | "open" | "failed" = "none";
    const query = async (text: string): Promise<{ readonly command: string }> => {
      const isEnd = text === "COMMIT" || text === "ROLLBACK";
      if (state === "failed" && !isEnd) throw new Error("current transaction is aborted");
      if (text.startsWith("BAD")) {
        state = "failed";
        throw new Error("syntax error");
      }
      if (text === "BEGIN") state = "open";
      if (!isEnd) return { command: text.split(" ")[0] as string };
      const command = state === "failed" ? "ROLLBACK" : text;
      state = "none";
      this.log.push(command);
      return { command };
    };
    const release = (isBroken = false): void => void this.log.push(isBroken ? "dropped" : "back");
    return Object.assign(new EventEmitter(), { query, release });
  }
}

function run(pool: FakePool, work: Parameters<typeof inTransaction>[1]): Promise<void> {
  return inTransaction(pool as unknown as Pool, work);
}

describe("inTransaction", () => {
  it("commits, and returns the client to the pool", async () => {
    const pool = new FakePool();
    await run(pool, (client) => client.query("INSERT"));
    expect(pool.log).toEqual(["COMMIT", "back"]);
  });

  it("fails if COMMIT returns the command tag ROLLBACK", async () => {
    const pool = new FakePool();
    const work = run(pool, (client) => client.query("BAD").catch(() => {}));
    await expect(work).rejects.toMatchObject({
      code: "sink-failed",
      message: expect.stringContaining("COMMIT with ROLLBACK"),
    });
    expect(pool.log).toEqual(["ROLLBACK", "dropped"]);
  });

  it("a connection that breaks between two queries fails the next one, not the process", async () => {
    const pool = new FakePool();
    const work = run(pool, async (client) => {
      client.emit("error", new Error("terminated"));
      await client.query("BAD");
    });
    await expect(work).rejects.toThrow("terminated");
    expect(pool.log).toEqual(["dropped"]);
  });
});

describe("writeNamed", () => {
  const client = { query: async () => ({}) } as unknown as ClientBase;
  const serverError = (code: string, message: string): Error =>
    Object.assign(new Error(message), { code });

  it("names the first rejected record in a short message", async () => {
    const records = fc.array(fc.nat(9), { minLength: 1, maxLength: 40 });
    await fc.assert(
      fc.property(records, async (numbers) => {
        const first = numbers.indexOf(7);
        const written = writeNamed(client, numbers, async (_, some) => {
          if (some.includes(7)) throw serverError("22021", "invalid".repeat(1_000));
        });
        const message = await written.then(
          () => "",
          (error: Error) => error.message,
        );
        const text = `PostgreSQL rejected record ${first + 1} of ${numbers.length}: 7: invalid`;
        expect(message.slice(0, text.length)).toBe(first < 0 ? "" : text);
        expect(message.length).toBeLessThan(400);
      }),
    );
  });

  it("does not change an error that no value caused", async () => {
    const other = serverError("40001", "could not serialize access");
    let calls = 0;
    const written = writeNamed(client, [1, 2], async () => {
      calls++;
      throw other;
    });
    await expect(written).rejects.toBe(other);
    expect([calls, other.message]).toEqual([1, "could not serialize access"]);
  });
});
