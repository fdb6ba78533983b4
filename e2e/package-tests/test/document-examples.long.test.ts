import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { mkdir, rm, symlink, writeFile } from "node:fs/promises";
import { join, relative } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { examplesIn, programsIn } from "../src/code-blocks.ts";
import { documents } from "@quorate/documents";
import { createExampleDirectory, EXAMPLE_TIMEOUT_MS, runExample } from "../src/run-example.ts";
import { checkStrictTypes } from "../src/strict-types.ts";
import { instructionsIn } from "../src/tutorial.ts";
import { pack } from "@quorate/packaging/pack";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";

/** The functions that users start with, each with the Markdown of its doc comment. */
const mainFunctions = [
  ["replicate", "raft", "replicate.ts"],
  ["replicate", "paxos", "log/replicate.ts"],
  ["replicate", "zab", "replicate.ts"],
  ["createLocks", "distributed-lock", "create-locks.ts"],
  ["createRing", "consistent-hashing", "ring.ts"],
  ["createLoadBalancer", "load-balancer", "create-load-balancer.ts"],
  ["createTcpTransport", "transport", "tcp/tcp-transport.ts"],
  ["defineJob", "mapreduce", "job/define-job.ts"],
  ["runJob", "mapreduce", "executors/run-job.ts"],
  ["createPipeline", "stream", "api/pipeline.ts"],
].map(([name, owner, file]) => {
  const path = join(ROOT, "packages", owner, "src", file);
  const comment = new RegExp(`^/\\*\\*\\n((?: \\*.*\\n)+) \\*/\\nexport function ${name}\\b`, "m");
  const [, lines = ""] = comment.exec(readFileSync(path, "utf8")) ?? [];
  return { name, owner, path, markdown: lines.replaceAll(/^ \* ?/gm, "") };
});

const examples = [
  ...documents().map((path) => ({ path, markdown: readFileSync(path, "utf8") })),
  ...mainFunctions,
].flatMap(({ path, markdown }) =>
  examplesIn(markdown).map((example, index) => {
    return { path: relative(ROOT, path), number: index + 1, example };
  }),
);

it.each(mainFunctions)(
  "the doc comment of $name in $owner has an example, and names a guide that the package ships",
  { timeout: EXAMPLE_TIMEOUT_MS },
  async ({ name, owner, markdown }) => {
    expect(markdown).toContain("@example\n```ts\n");
    expect(examplesIn(markdown)[0].code).toContain(`${name}(`);
    const [, guide] = /^@see .*`(docs\/.+\.md)`/m.exec(markdown) ?? [];
    const directory = await createExampleDirectory();
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    const tarball = join(directory, "package.tgz");
    pack(join(ROOT, "packages", owner), tarball);
    const files = execFileSync("tar", ["-tzf", tarball], { encoding: "utf8" }).split("\n");
    expect(files).toContain(`package/${guide}`);
  },
);

it.each(publicPackages())(
  "the README of $name starts with TypeScript for the package alone",
  ({ folder }) => {
    const readme = readFileSync(join(folder, "README.md"), "utf8");
    expect(examplesIn(readme)[0].language).toBe("ts");
    expect(readme).not.toContain('from "quorate/');
  },
);

describe.concurrent("an example in the documents", () => {
  it.each(examples.map(({ path, number, example }) => [path, number, example]))(
    "%s, example %i, ends by itself and without an error",
    { timeout: 2 * EXAMPLE_TIMEOUT_MS },
    async (_path, _number, example) => {
      const ran = await runExample(example);
      expect(ran.exitCode, ran.report).toBe(0);
    },
  );
});

it(
  "the TypeScript examples and the tutorial pass the strict type check",
  { timeout: 2 * EXAMPLE_TIMEOUT_MS },
  async () => {
    const directory = await createExampleDirectory();
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    const read = (path) => readFileSync(join(ROOT, path), "utf8");
    const pages = ["", "-jobs", "-machines"].map((end) => `docs/build-your-own-cluster${end}.md`);
    const files = instructionsIn(pages.map(read).join("\n")).filter(({ kind }) => kind === "save");
    expect(files.map(({ name }) => name)).toContain("app.ts");
    for (const { name, content } of files) await writeFile(join(directory, name), content);
    for (const { path, number, example } of examples) {
      const name = `${path.replaceAll(/\W/g, "-")}-${number}.ts`;
      if (example.language === "ts") await writeFile(join(directory, name), example.code);
    }

    const checked = await checkStrictTypes(directory);
    expect(checked.exitCode, checked.report).toBe(0);
  },
);

/** The database clients that the root does not install, each with a package that tests against it. */
const CLIENTS = {
  "@types/pg": "distributed-lock",
  ioredis: "distributed-lock",
  mysql2: "transactions",
};

it(
  "the programs that need a server pass the strict type check",
  { timeout: 2 * EXAMPLE_TIMEOUT_MS },
  async () => {
    const directory = await createExampleDirectory();
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    await mkdir(join(directory, "node_modules/@types"), { recursive: true });
    for (const [client, owner] of Object.entries(CLIENTS)) {
      const installed = join(ROOT, "packages", owner, "node_modules", client);
      await symlink(installed, join(directory, "node_modules", client));
    }
    for (const path of documents()) {
      const page = relative(ROOT, path).replaceAll(/\W/g, "-");
      for (const [index, code] of programsIn(readFileSync(path, "utf8")).entries()) {
        await writeFile(join(directory, `${page}-${index + 1}.ts`), code);
      }
    }

    const checked = await checkStrictTypes(directory);
    expect(checked.exitCode, checked.report).toBe(0);
  },
);
