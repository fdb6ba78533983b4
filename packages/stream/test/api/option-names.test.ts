import { MemoryFileSystem } from "@quorate/runtime/testing";
import { expect, it } from "vitest";
import { filesSink, filesSource, textLines } from "../../src/files.ts";
import { kafkaSink, kafkaSource } from "../../src/kafka.ts";
import {
  createPipeline,
  fileCheckpoints,
  fromArray,
  MemorySink,
  runPipeline,
} from "../../src/index.ts";
import { lmdbState } from "../../src/lmdb.ts";

it("files, state and checkpoints use their directories", async () => {
  const [files, store] = [{ directory: "/files" }, { directory: "/checkpoints" }];
  const fileSystem = new MemoryFileSystem();
  const writing = createPipeline();
  writing
    .from(fromArray(["soup"]))
    .to(filesSink({ ...files, encode: String }, { fileSystem }), "out");
  await runPipeline(writing, { checkpoints: fileCheckpoints(store, { fileSystem }) }).done;
  expect((await fileSystem.list("/")).toSorted()).toEqual(["checkpoints", "files"]);

  const sink = new MemorySink<string>();
  const reading = createPipeline();
  reading.from(filesSource({ ...files, format: textLines() }, { fileSystem })).to(sink, "out");
  await runPipeline(reading).done;
  expect(sink.committed).toEqual(["soup"]);
  expect(lmdbState(files).options).toMatchObject({ directory: "/files" });
});

it.each(["kafka:9092", { host: "kafka", port: 9092 }])("a broker can be given as %o", (broker) => {
  const brokers = [broker];
  expect(() => kafkaSource({ brokers, topics: ["a"], decode: String })).not.toThrow();
  expect(() =>
    kafkaSink({ brokers, topic: "a", transactionalIdPrefix: "a", encode: () => ({ value: "" }) }),
  ).not.toThrow();
});
