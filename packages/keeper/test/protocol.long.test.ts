import { seededRandom } from "@quorate/runtime";
import { describe, expect, it } from "vitest";
import { OPEN_ACL } from "../src/core/acl.ts";
import { OPCODE, STATUS } from "../src/protocol/codes.ts";
import {
  authenticate,
  create,
  encodeHandshake,
  encodeRequest,
  multi,
  RawClient,
  request,
} from "./raw-client.ts";
import { settledRequests } from "./test-keeper.ts";
import { CLOSED, exists, getData, MIB, start } from "./protocol-requests.ts";

function framed(contents: Buffer, length = contents.length): Buffer {
  const frame = Buffer.concat([Buffer.alloc(4), contents]);
  frame.writeInt32BE(length);
  return frame;
}

describe("malformed input", () => {
  const changes = [
    create("/a", "data"),
    request(OPCODE.setData, "/a", null, -1),
    request(OPCODE.delete, "/a", 0),
  ];
  const requests = [
    ...changes,
    multi([...changes, request(OPCODE.check, "/", -1)]),
    multi([getData("/a"), request(OPCODE.getChildren, "/", false)], OPCODE.multiRead),
    request(OPCODE.setAcl, "/a", { acl: OPEN_ACL }, -1),
    request(OPCODE.sync, "/"),
    request(OPCODE.setWatches2, 0n, ["/a"], ["/b"], ["/"], ["/c"], ["/d"]),
    request(OPCODE.addWatch, "/", 1),
    request(OPCODE.removeWatches, "/", 3),
    request(OPCODE.getEphemerals, "/"),
    exists("/a", true),
    authenticate("ada:secret"),
  ].map((each) => encodeRequest(each).subarray(4));
  // Without its last byte, which is optional.
  const handshake = encodeHandshake().subarray(4, -1);

  it("closes only its own connection, and never reaches the log", async () => {
    const { keeper, client: bystander } = await start();
    const random = seededRandom("mutations");
    const below = (limit: number): number => Math.floor(random.next() * limit);
    const outcomes = new Set<boolean>();
    for (let round = 0; round < 400; round++) {
      const isHandshake = round % 5 === 0;
      const valid = Buffer.from(isHandshake ? handshake : requests[below(requests.length)]!);
      const mutation = below(4);
      if (mutation === 2) valid[below(valid.length)] = below(256);
      if (mutation === 3)
        valid.writeInt32BE(
          [-1, -2, 0, 2 ** 31 - 1, -(2 ** 31)][below(5)]!,
          below(valid.length - 3),
        );
      // The response to the xid -1 would look like an event.
      if (!isHandshake) valid.writeInt32BE(1);
      const frame =
        mutation === 0
          ? framed(valid.subarray(0, below(valid.length)))
          : framed(valid, mutation === 1 ? [MIB, -1, 2 ** 30][below(3)] : undefined);
      const client = isHandshake ? new RawClient(keeper.port) : await RawClient.open(keeper.port);
      const { commitIndex } = keeper.metrics();
      const isAnswered = await client.exchange(frame).then(
        () => true,
        () => false,
      );
      const label = frame.toString("hex");
      if (mutation < 2) expect(isAnswered, label).toBe(false);
      await bystander.call(request(OPCODE.sync, "/"));
      // A handshake with a zxid from the future is well-formed, and only the log can refute it.
      const isFromFuture = isHandshake && mutation >= 2 && valid.readBigInt64BE(4) > 0n;
      if (!isAnswered && !isFromFuture)
        expect(keeper.metrics().commitIndex, label).toBe(commitIndex + 1);
      outcomes.add(isAnswered);
      await client.disconnect();
    }
    expect(outcomes.size).toBe(2);
    expect(keeper.health().isAlive).toBe(true);
  });
});

describe("limits", () => {
  it("stops reading from a client that does not read, and continues when it does", async () => {
    const { keeper, client } = await start();
    await client.call(create("/a", "x".repeat(MIB / 2)));
    client.socket.pause();
    const calls = Array.from({ length: 200 }, () =>
      client.call(getData("/a")).then(({ status }) => status),
    );
    expect(await settledRequests(keeper, 2)).toBeLessThan(calls.length);
    client.socket.resume();
    expect(new Set(await Promise.all(calls))).toEqual(new Set([STATUS.ok]));
  });

  it("disconnects a client with 128 MiB of watches, and frees them", async () => {
    const { keeper, client, errors } = await start();
    const watch = (at: number): Promise<unknown> =>
      client.call(exists(`/${at}`.padEnd(MIB - 100, "x"), true));
    for (let at = 0; at < 128; at++) await watch(at);
    expect(keeper.metrics().watches).toBe(128);
    await expect(watch(128)).rejects.toThrow(CLOSED);
    expect(errors).toMatchObject([{ code: "too-many" }]);
    expect(keeper.metrics().watches).toBe(0);
  });
});
