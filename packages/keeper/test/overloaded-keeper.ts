import { VirtualClock } from "@quorate/runtime/testing";
import { onTestFinished } from "vitest";
import { OPCODE } from "../src/protocol/codes.ts";
import { create, FLAG, RawClient, request } from "./raw-client.ts";
import { sendText, settledRequests, stallableDisk, startTestKeeper } from "./test-keeper.ts";

export const TIMEOUT_MS = 2_000;
export const COMMIT_MS = 400;
/** Each fills a batch. */
const LARGE_WRITE = request(OPCODE.setData, "/", "x".repeat(512 * 1_024), -1);

/** Starts a keeper whose disk stalls, and writers that have each sent `depth` large writes. */
export async function overload(writerCount: number, depth: number) {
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
