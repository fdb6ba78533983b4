import { MemoryFileSystem } from "@quorate/runtime/testing";
import { loseParts, subsetsOf } from "@quorate/test-kit/ledger";
import { expect, it } from "vitest";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import { create, RawClient, request } from "./raw-client.ts";
import { startTestKeeper } from "./test-keeper.ts";

const PARTS = ["log", "hard-state", "snapshots", "member.json"];
/** These losses leave nothing, or what a crash during the first start leaves. */
const TOTAL = ["log", "hard-state", "snapshots"];

it.each(
  subsetsOf(PARTS)
    .filter((lost) => !TOTAL.every((part) => lost.includes(part)))
    .map((lost) => [lost]),
)(
  "a keeper that has lost %j has every znode, or does not start and names its directory",
  async (lost) => {
    const fileSystem = new MemoryFileSystem();
    const keeper = await startTestKeeper({}, { fileSystem });
    const client = await RawClient.open(keeper.port);
    await client.call(create("/in-snapshot"));
    await keeper.log.takeSnapshot();
    await client.call(create("/in-log"));
    await keeper.stop();
    await loseParts(fileSystem, "/data", lost);

    const restart = async (): Promise<unknown> => {
      const again = await RawClient.open((await startTestKeeper({}, { fileSystem })).port);
      const paths = ["/in-snapshot", "/in-log"];
      const calls = paths.map((path) => again.call(request(OPCODE.getData, path, false)));
      return (await Promise.all(calls)).map(({ status }) => status);
    };
    const refusal = expect.stringMatching(/empty \/data\.|\/data has a log but no member\.json/);
    // The log is still complete, so it replaces the snapshot.
    const expected = lost.join() === "snapshots" ? [STATUS.ok, STATUS.ok] : refusal;
    expect(await restart().catch(({ message }: Error) => message)).toEqual(expected);
  },
);
