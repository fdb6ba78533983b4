import { expectTypeOf } from "vitest";
import { filesSink, filesSource, textLines } from "../../src/files.ts";
import type { KafkaOptions, KafkaProgram, KafkaProgramMetrics } from "../../src/kafka.ts";
import { fileCheckpoints } from "../../src/index.ts";
import * as lmdb from "../../src/lmdb.ts";

fileCheckpoints({ directory: "checkpoints" });
lmdb.lmdbState({ directory: "state" });
// @ts-expect-error: `directory` is required.
fileCheckpoints({});
// @ts-expect-error: `directory` is required.
lmdb.lmdbState({});
// @ts-expect-error: `directory` is required.
filesSource({ format: textLines() });
// @ts-expect-error: `directory` is required.
filesSink({ encode: String });

expectTypeOf<keyof typeof lmdb>().toEqualTypeOf<"lmdbState">();

({ brokers: ["kafka:9092"] }) satisfies KafkaOptions;
({ brokers: [{ host: "kafka", port: 9092 }] }) satisfies KafkaOptions<{
  host: string;
  port: number;
}>;
// @ts-expect-error: a port is not an address.
({ brokers: [9092] }) satisfies KafkaOptions;

declare const program: KafkaProgram;
expectTypeOf(program.metrics()).toEqualTypeOf<KafkaProgramMetrics>();
