import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { kvSink } from "@quorate/kv/stream";
import { filesSink } from "@quorate/stream/files";
import { describe, expect, it } from "vitest";
import { ORDERS, resumePipeline } from "./interrupted-pipeline.ts";
import { releases, storedData } from "./releases.ts";
import { contents, openKv } from "./stored-kv.ts";

describe.each(releases("sinks"))("a pipeline checkpointed by $release", (recording) => {
  it("commits its prepared records, and writes each record once to files and to a store", async () => {
    const directory = await storedData(recording);
    const folder = join(directory, "output");
    const store = await openKv(join(directory, "store"));
    expect(Object.keys(await contents(store, "out/order/"))).toHaveLength(3);

    await resumePipeline(directory, (checkpoints) => ({
      files: filesSink({ directory: folder, encode: JSON.stringify }),
      kv: kvSink({ store, prefix: "out/", keyOf: ({ id }) => `order/${id}`, checkpoints }),
    }));
    const expected = ORDERS.map((order) => JSON.stringify(order));
    expect(Object.values(await contents(store, "out/order/"))).toEqual(expected);
    const names = (await readdir(folder)).filter((name) => !name.startsWith("."));
    const files = await Promise.all(names.map((name) => readFile(join(folder, name), "utf8")));
    expect(files.join("").trimEnd().split("\n").sort()).toEqual(expected);
  });
});
