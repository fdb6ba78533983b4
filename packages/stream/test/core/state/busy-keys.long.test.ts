import { describe, expect, it } from "vitest";
import { changesOf, layersOf } from "../../../src/core/state/changelog.ts";
import type { CheckpointLayer } from "../../../src/core/state/layer.ts";
import { sliding } from "../../../src/index.ts";
import { Job } from "../../../src/job/job.ts";
import { v8Codec } from "../../../src/checkpoint/v8-codec.ts";
import { KINDS, pipelineOf, push, type View, viewsFrom } from "./busy-keys.ts";

const RECORDS = 100_000;
const MORE = 100;
/** Far below the 1 MiB that a broker accepts by default. */
const MAX_MESSAGE_BYTES = 20_000;

function layerBytes({ operators }: CheckpointLayer): number {
  const all = [...operators.values()].flatMap(({ groups, own }) => [...groups.values(), ...own]);
  return all.reduce((sum, bytes) => sum + bytes.length, 0);
}

function messageBytes(layer: CheckpointLayer): readonly number[] {
  return changesOf(layer, v8Codec).map(({ key, value }) => key.length + (value?.length ?? 0));
}

const TARGETS = [
  { target: "a checkpoint", isLogged: false, sizesOf: (one: CheckpointLayer) => [layerBytes(one)] },
  { target: "a changelog", isLogged: true, sizesOf: messageBytes },
];

describe.each(TARGETS)("a key with 100,000 records writes to $target", ({ isLogged, sizesOf }) => {
  it.each(KINDS)("at most three times the size of 100 more: $name", ({ build }) => {
    const options = { codec: v8Codec, keyGroups: 8, nowMs: 0, sinkRecords: Infinity, isLogged };
    const job = new Job(pipelineOf(build).graph, options);
    let checkpoints = 0;
    const write = (views: readonly View[]): readonly number[] => {
      push(job, views);
      return sizesOf(job.checkpoint(++checkpoints));
    };
    const expectSmall = (...batches: readonly (readonly View[])[]): void => {
      const bytes = batches.flatMap(write).reduce((sum, size) => sum + size);
      expect(bytes).toBeLessThan(3 * JSON.stringify(batches).length);
    };
    const first = write(viewsFrom(0, RECORDS));
    expect(isLogged ? first.filter((size) => size > MAX_MESSAGE_BYTES) : []).toEqual([]);

    expectSmall(viewsFrom(RECORDS, MORE));
    const next = RECORDS + MORE;
    expectSmall(...Array.from({ length: 10 }, (_, at) => viewsFrom(next + 10 * at, 10)));
    const scattered = viewsFrom(2 * RECORDS, MORE).map((view, at) => {
      return { ...view, atMs: RECORDS / 2 + 401 * at };
    });
    expectSmall(scattered);
  });
});

it("expiry in a join writes a short deletion per record, and none of those that stay", () => {
  const pipeline = pipelineOf((views, others) => {
    return views.intervalJoin(others, { fromMs: 0, toMs: 8_000 }, () => 0);
  }, 0);
  const job = new Job(pipeline.graph, { codec: v8Codec, keyGroups: 8, nowMs: 0, isLogged: true });
  const first = viewsFrom(0, 8_000);
  push(job, first);
  job.checkpoint(1);
  for (const source of ["views", "others"]) push(job, viewsFrom(9_500, 1), source);
  const changes = changesOf(job.checkpoint(2), v8Codec);
  expect(changes.filter(({ value }) => value === null)).toHaveLength(1_500);
  const written = changes.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
  expect(written).toBeLessThan(3_000);
});

describe("a key with overlapping windows", () => {
  const OVERLAP = 4;
  const { graph } = pipelineOf((views) => {
    return views.window(sliding(OVERLAP * 4_000, 4_000)).process((all, { startMs }, emit) => {
      emit(`${startMs}: ${all.map(({ id }) => id).join()}`);
    });
  }, 20_000);
  const options = { codec: v8Codec, keyGroups: 8, nowMs: 0, sinkRecords: Infinity };

  it("never outgrows a message, and has the same results after each restore", () => {
    const changes = [];
    const results = [];
    const expected = [];
    const uninterrupted = new Job(graph, options);
    const batches = [0, 1, 2, 3, 4, 5].map((at) => viewsFrom(at * 1_500, 1_500));
    for (const views of [...batches, viewsFrom(100_000, 1)]) {
      const restored = layersOf(changes, v8Codec);
      const job = new Job(graph, { ...options, isLogged: true, restored });
      results.push(...push(job, views));
      expected.push(...push(uninterrupted, views));
      const layer = job.checkpoint(1);
      changes.push(...changesOf(layer, v8Codec));
      expect(messageBytes(layer).filter((bytes) => bytes > 500_000)).toEqual([]);
    }
    expect(expected).toHaveLength(OVERLAP + 2);
    expect(results).toEqual(expected);
  });

  it.each([
    { target: "a checkpoint", isLogged: false, records: 4_000 },
    { target: "a changelog, while they fit into a message", isLogged: true, records: 1_000 },
  ])("writes each record once to $target", ({ isLogged, records }) => {
    const job = new Job(graph, { ...options, isLogged });
    const views = viewsFrom(0, records);
    push(job, views);
    const bytes = messageBytes(job.checkpoint(1)).reduce((sum, size) => sum + size);
    expect(bytes).toBeLessThan(1.2 * JSON.stringify(views).length);
  });
});
