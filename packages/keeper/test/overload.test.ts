import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it, onTestFinished } from "vitest";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { create, FLAG, RawClient, request } from "./raw-client.ts";
import { sendText, settledRequests, stallableDisk, startTestKeeper } from "./test-keeper.ts";

const TIMEOUT_MS = 2_000;
const COMMIT_MS = 400;
/** Each fills a batch. */
const LARGE_WRITE = request(OPCODE.setData, "/", "x".repeat(512 * 1_024), -1);

/** Starts a keeper whose disk stalls, and writers that have each sent `depth` large writes. */
async function overload(writerCount: number, depth: number) {
  const clock = new VirtualClock();
  const disk = stallableDisk();
  const errors: Error[] = [];
  const keeper = await startTestKeeper(
    { onClientError: (error) => errors.push(error) },
    { clock, fileSystem: disk.fileSystem },
  );
  const quiet = await RawClient.open(keeper.port);
  await quiet.call(create("/lock", "", FLAG.ephemeral));
  const open = (): Promise<RawClient> => RawClient.open(keeper.port, { timeoutMs: TIMEOUT_MS });
  const writers = await Promise.all(Array.from({ length: writerCount }, open));
  let resume = disk.stall();
  onTestFinished(() => resume());
  const writes = Promise.allSettled(
    writers.flatMap((writer) => Array.from({ length: depth }, () => writer.call(LARGE_WRITE))),
  );
  const taken = (await settledRequests(keeper, 1 + writerCount)) - 1;
  /** Lets time pass, and then lets the disk finish one batch. */
  const commit = async (): Promise<void> => {
    const { commitIndex } = keeper.metrics();
    await clock.advance(COMMIT_MS);
    const finish = resume;
    resume = disk.stall();
    finish();
    while (keeper.metrics().commitIndex === commitIndex) await sendText(keeper, "ruok");
    await settledRequests(keeper, 0);
  };
  return { keeper, clock, errors, quiet, writers, writes, taken, commit, recover: () => resume() };
}

it("keeps the connections and sessions of writers that wait for longer than their timeout", async () => {
  const { keeper, errors, writers, writes, taken, commit, recover } = await overload(12, 8);
  expect(taken, "the node reads no more than it can hold").toBeLessThan(12 * 8);
  for (let waitedMs = 0; waitedMs < 2 * TIMEOUT_MS; waitedMs += COMMIT_MS) await commit();
  expect(errors).toEqual([]);
  expect(keeper.metrics()).toMatchObject({ connections: 13, sessions: 13 });
  // Their pings would be stuck behind their unread writes.
  for (const writer of writers) expect(writer.heartbeats).toBeGreaterThan(0);
  recover();
  for (const write of await writes) expect(write).toMatchObject({ value: { status: STATUS.ok } });
});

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
