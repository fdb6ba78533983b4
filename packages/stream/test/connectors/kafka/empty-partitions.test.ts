import { VirtualClock } from "@quorate/runtime/testing";
import { expect, it, onTestFinished, vi } from "vitest";
import { EmptyPartitions } from "../../../src/connectors/kafka/empty-partitions.ts";
import type { KafkaClient } from "../../../src/connectors/kafka/kafka-client.ts";

it("a topic without records stays awaited, and all tasks together name it once after a minute", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockReturnValue();
  onTestFinished(() => warn.mockRestore());
  const endOffsets: Record<string, number> = { never: 0, late: 0 };
  const client = {
    partitionCount: async () => 2,
    retrying: async (action: string) => endOffsets[/(\w+)\/\d+$/.exec(action)![1]!],
  } as unknown as KafkaClient;
  const clock = new VirtualClock();
  const tasks = [0, 1].map((partition) => ({
    empty: new EmptyPartitions(client, undefined, clock),
    cursors: Object.keys(endOffsets).map((topic) => ({ topic, partition, offset: 0n })),
  }));
  const checkAfter = async (ms: number): Promise<void> => {
    await clock.advance(ms);
    for (const { empty, cursors } of tasks)
      expect((await empty.check(cursors).next()).done).toBe(true);
  };
  await checkAfter(0);
  await checkAfter(59_000);
  expect(warn).not.toHaveBeenCalled();
  endOffsets["late"] = 1;
  await checkAfter(1_000);
  await checkAfter(120_000);
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/topic never,.*idleAfterMs/), expect.anything()],
  ]);
});

it("finds a record in the last of more partitions than one check queries", async () => {
  const queried: number[] = [];
  const client = {
    partitionCount: async () => 10,
    retrying: async (action: string) => {
      queried.push(Number(/\d+$/.exec(action)![0]));
      return Number(queried.at(-1) === 9);
    },
  } as unknown as KafkaClient;
  const clock = new VirtualClock();
  const empty = new EmptyPartitions(client, undefined, clock);
  for (let check = 0; check < 5; check++) {
    await empty.check([{ topic: "t", partition: 0, offset: 0n }]).next();
    await clock.advance(14_000);
  }
  expect(queried.filter((partition) => partition === 9)).toHaveLength(1);
});
