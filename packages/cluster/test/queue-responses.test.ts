import { KvError } from "@quorate/kv";
import { createMessageQueue, QueueError, type QueueErrorCode } from "@quorate/message-queue";
import { expect, it, onTestFinished } from "vitest";
import { committed, errorResponse, uncommitted } from "../src/app/index.ts";
import { responseToError } from "../src/gateway/http/answers.ts";

const log = { error() {} };
const statusesOf = (error: unknown): number[] =>
  ["GET", "POST"].map((method) => responseToError(error, { method, url: "/", log }).status);
const OUTAGE = statusesOf(new KvError("unavailable", "no leader"));
const BUG = statusesOf(new KvError("invalid-option", "no key"));

const EXPECTED: Record<QueueErrorCode, number[]> = {
  "too-large": [413, 413],
  "too-many": OUTAGE,
  unavailable: OUTAGE,
  overloaded: OUTAGE,
  "not-leader": OUTAGE,
  closed: OUTAGE,
  unknown: OUTAGE,
  damaged: OUTAGE,
  revoked: OUTAGE,
  "out-of-sequence": OUTAGE,
  "fenced-producer": OUTAGE,
  "unknown-producer": OUTAGE,
  "no-transaction": OUTAGE,
  "unknown-member": OUTAGE,
  "old-generation": OUTAGE,
  rebalancing: OUTAGE,
  "fenced-instance": OUTAGE,
  "instance-in-use": OUTAGE,
  "fenced-member": OUTAGE,
  "old-epoch": OUTAGE,
  "invalid-option": BUG,
  "invalid-name": BUG,
  "invalid-partitions": BUG,
  "unknown-topic": BUG,
  "unknown-group": BUG,
  "topic-exists": BUG,
  "group-in-use": BUG,
  "other-protocol": BUG,
  "not-empty": BUG,
  "out-of-range": BUG,
  undecodable: BUG,
  corrupt: BUG,
};

it.each(Object.entries(EXPECTED))(
  "the queue's error %s gives a read and a write the statuses %j, as a store's would",
  (code, statuses) => {
    expect(statusesOf(new QueueError(code as QueueErrorCode, "failed"))).toEqual(statuses);
  },
);

it("committed returns a published message's location, and an oversized one gives 413", async () => {
  const queue = await createMessageQueue();
  onTestFinished(() => queue.close());
  await queue.createTopic("mail", { maxMessageBytes: 1_000 });
  const topic = queue.topic("mail");
  const job = { value: "a", jobId: "a" };
  expect(committed(await topic.publish(job)).offset).toBe(0);
  expect((await topic.publish(job).then(committed)).duplicate).toBe(true);

  const error = await topic.publish({ value: "x".repeat(1_000) }).catch((thrown) => thrown);
  const response = errorResponse(error, { method: "POST", url: "http://localhost/" });
  expect(await response.json()).toEqual({
    status: 413,
    title: expect.any(String),
    detail: error.message,
  });

  await queue.close();
  expect(uncommitted((await topic.publish(job)) as never).status).toBe(503);
});
