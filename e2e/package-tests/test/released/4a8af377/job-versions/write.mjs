// Writes the directory `stored`: a job with its input and its plan, and the record of a commit to S3.
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { resolve } from "node:path";
import { text } from "node:stream/consumers";
import { copyToS3 } from "@quorate/mapreduce";
import { clusterJob } from "@quorate/mapreduce/cluster";

mkdirSync("stored/input", { recursive: true });
writeFileSync("stored/input/a.txt", Array.from({ length: 3_000 }, (_, line) => `${line}\n`).join(""));
writeFileSync("stored/name.mjs", 'export const name = "copy";\n');
writeFileSync(
  "stored/job.mjs",
  `import { defineMapJob, textFiles, textLines } from "@quorate/mapreduce";
import { name } from "./name.mjs";
const map = (line, write) => write(line.text());
export default defineMapJob({ name, input: textLines("stored/input"), map, output: textFiles() });
`,
);
const job = clusterJob("stored/job.mjs", { job: "copy", output: "stored/out", slots: 1 });
const plan = JSON.stringify(await job.plan(0), (key, value) => (key === "volume" ? "elsewhere" : value));
writeFileSync("stored/plan.json", plan.replaceAll(resolve("stored"), "/STORED"));

const server = createServer(async (request, response) => {
  const body = await text(request);
  const isRecord = request.headers["if-none-match"] === "*";
  if (isRecord) writeFileSync("stored/record.json", body);
  const old = ["_SUCCESS", "old.txt"].map((name) => `<Contents><Key>out/${name}</Key><Size>1</Size></Contents>`);
  const contents = request.url.endsWith("prefix=out%2F") ? old.join("") : "";
  response.writeHead(isRecord ? 403 : 200, { etag: '"part"' });
  response.end(`<UploadId>upload</UploadId><IsTruncated>false</IsTruncated>${contents}`);
});
await once(server.listen(0, "127.0.0.1"), "listening");
Object.assign(process.env, {
  AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${server.address().port}`,
  AWS_ACCESS_KEY_ID: "made-up",
  AWS_SECRET_ACCESS_KEY: "made-up",
});
await copyToS3("stored/input", "s3://data/out", { overwrite: true }).catch(() => {});
server.close();
