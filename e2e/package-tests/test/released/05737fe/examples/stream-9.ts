import { mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createPipeline, runPipeline } from "@quorate/stream";
import { csvRows, filesSink, filesSource } from "@quorate/stream/files";

const folder = await mkdtemp(join(tmpdir(), "orders-"));
await writeFile(join(folder, "monday.csv"), "district,cents\nnorth,1200\nsouth,500\nnorth,800\n");

const pipeline = createPipeline();
pipeline
  .from(filesSource({ folder, format: csvRows() }))
  .keyBy(({ district }) => district ?? "")
  .aggregate(
    { create: () => 0, add: (sum, { cents }) => sum + Number(cents), result: (sum) => sum },
    (cents, district) => ({ district, cents }),
  )
  .named("revenue")
  .to(
    filesSink({ folder: join(folder, "revenue"), encode: (row) => JSON.stringify(row) }),
    "files",
  );
await runPipeline(pipeline).done;

for (const name of await readdir(join(folder, "revenue"))) {
  console.log(await readFile(join(folder, "revenue", name), "utf8"));
}
await rm(folder, { recursive: true });
