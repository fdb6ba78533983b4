import { expect, it } from "vitest";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { RawClient, request } from "./raw-client.ts";
import { settledRequests } from "./test-keeper.ts";
import { overload, TIMEOUT_MS } from "./overloaded-keeper.ts";

it("puts a reconnection and a small write into the next batch", async () => {
  const { keeper, quiet, commit } = await overload(4, 4);
  const inNextBatch = async <T>(pending: Promise<T>): Promise<T> => {
    await settledRequests(keeper, 0);
    for (const _ of ["in flight", "next"]) await commit();
    return pending;
  };
  const client = await inNextBatch(RawClient.open(keeper.port, quiet.session));
  expect(client.session).toEqual(quiet.session);
  const { status } = await inNextBatch(client.call(request(OPCODE.delete, "/lock", -1)));
  expect(status).toBe(STATUS.ok);
});

it("disconnects the writers once the node stops committing", async () => {
  const { clock, errors, writers, commit } = await overload(2, 10);
  await commit();
  await clock.advance(1.5 * TIMEOUT_MS);
  await Promise.all(writers.map(({ closed }) => closed));
  expect(errors).toMatchObject([{ code: "unavailable" }, { code: "unavailable" }]);
});
