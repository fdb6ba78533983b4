import * as fc from "fast-check";
import pg from "pg";
import { describe, expect, expectTypeOf, it } from "vitest";
import type { Source } from "../../../src/graph/connector.ts";
import { ChangeLog } from "../../../src/connectors/postgres/changes/change-log.ts";
import type { Message } from "../../../src/connectors/postgres/changes/pgoutput.ts";
import {
  type ChangesPosition,
  parseLsn,
} from "../../../src/connectors/postgres/changes/position.ts";
import { type PostgresChange, postgresChanges } from "../../../src/postgres.ts";

const TYPES = { oids: new Map(), parserOf: () => String };
const START: ChangesPosition = {
  slot: "s",
  isTemporary: false,
  history: "",
  tables: [{ name: "t", oid: 1, membership: "", key: ["id"], types: { id: 25 } }],
  lsn: "0/0",
};

/** A slot's messages. Commit records are adjacent, and a size of 0 is a write to another table. */
function* messagesOf(sizes: readonly number[], from: bigint, timeUs = 0): Generator<Message> {
  const columns = [{ name: "id", type: 25, isIdentity: true }];
  yield { kind: "relation", oid: 1, hasFullIdentity: true, columns };
  for (const [at, size] of sizes.entries()) {
    const lsn = BigInt(at);
    if (size > 0 && lsn >= from) {
      yield { kind: "begin", commitLsn: lsn, timeUs };
      for (let row = 0; row < size; row++) {
        yield { kind: "insert", oid: 1, before: undefined, after: [`${at}.${row}`] };
        yield { kind: "keepalive", lsn: lsn + 1n, needsReply: false };
      }
      yield { kind: "commit", endLsn: lsn + 1n };
    }
    yield { kind: "keepalive", lsn: lsn + 1n, needsReply: false };
  }
}

function read(start: ChangesPosition, slotLsn: bigint, messages: Iterable<Message>) {
  const log = new ChangeLog(start, slotLsn, TYPES);
  for (const message of messages) log.add(message);
  return log.take();
}

describe("ChangeLog", () => {
  it("delivers each change once, wherever it restarts and whichever acknowledgements are lost", async () => {
    const restarts = fc.array(fc.tuple(fc.nat(40), fc.nat(8)));
    const property = fc.property(fc.array(fc.nat(4)), restarts, (sizes, cuts) => {
      const ids: unknown[] = [];
      const positions = [START];
      for (const [length, lost] of [...cuts, [Infinity, 0] as const]) {
        const slotLsn = parseLsn((positions[lost] ?? START).lsn);
        const taken = read(
          positions[0]!,
          slotLsn,
          [...messagesOf(sizes, slotLsn)].slice(0, length),
        );
        positions.unshift(taken.position);
        ids.push(...taken.records.map(({ row }) => row?.["id"]));
      }
      expect(ids).toEqual(
        sizes.flatMap((length, at) => Array.from({ length }, (_, row) => `${at}.${row}`)),
      );
    });
    await fc.assert(property, { numRuns: 500 });
  });

  it("resumes from a position in its stored format", () => {
    const stored = { ...START, lsn: "0/1", last: { lsn: "0/1", timeUs: 0, messages: 2 } };
    expect(read(stored, 0n, messagesOf([1, 3], 0n)).records).toMatchObject([
      { row: { id: "1.2" } },
    ]);
  });

  it("rejects every other history before its position", async () => {
    const history = fc.array(fc.nat(1), { minLength: 4, maxLength: 4 });
    const property = fc.property(history, history, (first, second) => {
      fc.pre([...first, ...second].includes(1));
      const { position } = read(START, 0n, messagesOf(first, 0n));
      expect(() => read(position, 0n, messagesOf(second, 0n, 1))).toThrow("as after a restore");
    });
    await fc.assert(property);
  });
});

describe("postgresChanges", () => {
  const pool = new pg.Pool({ host: "127.0.0.1" });

  it.each([
    { slot: "Has'Quote", tables: ["t"] },
    { slot: "s", tables: [] },
    { slot: "s", tables: ["t"], publication: "a b" },
  ])("rejects the options %j", (options) => {
    expect(() => postgresChanges(pool, options)).toThrow(
      expect.objectContaining({ code: "invalid-option" }),
    );
  });

  it("narrows records by table and operation, and reads only in the first subtask", () => {
    interface Shop {
      orders: { cents: number };
      customers: { region: string };
    }
    const source = postgresChanges<Shop>(pool, { slot: "s", tables: ["orders", "customers"] });
    expectTypeOf(source).toEqualTypeOf<Source<PostgresChange<Shop>>>();
    const orders = ([] as PostgresChange<Shop>[]).filter((change) => change.table === "orders");
    expectTypeOf(orders.map(({ row }) => row)).toEqualTypeOf<(Shop["orders"] | undefined)[]>();
    const { signal } = new AbortController();
    expect(source.open({ id: "", subtask: 1, subtasks: 2, positions: new Map(), signal })).toEqual(
      [],
    );
  });
});
