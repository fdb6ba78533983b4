import { readFileSync } from "node:fs";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { publicPackages } from "@quorate/packaging/workspace";
import { hasProgram } from "@quorate/servers";
import { build } from "esbuild";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { packAllInOne } from "../src/all-in-one.ts";
import { run } from "../src/command.ts";
import { InstalledApp } from "../src/installed-app.ts";

const TIMEOUT_MS = 600_000;
const TOOLS = [
  "typescript@5.9",
  "@types/node@26",
  "jest@30",
  "ts-jest@29",
  "@types/jest@30",
  "@nestjs/common@11",
  "@nestjs/core@11",
  "@nestjs/testing@11",
  "webpack@5",
  "lmdb@3",
  "@opentelemetry/api@1",
  "bun@1",
  "deno@2",
];
const PROGRAMS = join(import.meta.dirname, "programs");
const EXPECTED = JSON.parse(readFileSync(join(PROGRAMS, "tour.json"), "utf8"));
const PRINT_TOUR = `import { tour } from "./tour.js";
void tour().then((result) => console.log(JSON.stringify(result)));`;
const ADVICE = 'keep "quorate" and "@quorate/*" external';

/** Entry points that are internal or a command, or need a peer that the app has not installed. */
const NOT_LOADED =
  /\/(internal|cli|compliance|etcd|zookeeper|parquet)$|^quorate\/stream\/(kafka|postgres|websocket)$|lock\/(redis|postgres)$/;
const ENTRY_POINTS = publicPackages()
  .flatMap(({ name, manifest }) =>
    Object.entries(manifest.exports)
      .filter(([, target]) => typeof target === "object")
      .map(([subpath]) => `quorate/${name}${subpath.slice(1)}`),
  )
  .filter((entry) => !NOT_LOADED.test(entry));
const ONLY_TYPES = [
  "quorate/cluster/nodes",
  "quorate/replication/driver",
  "quorate/runtime/tracing",
];

let directory;
let app;

beforeAll(async () => {
  directory = await mkdtemp(join(tmpdir(), "quorate-toolchains-"));
  app = await InstalledApp.create(join(directory, "app"));
  await app.npmInstall(packAllInOne(directory), ...TOOLS);
  for (const file of ["tour.ts", "tour.json", "ring.spec.ts"]) await app.copy(join(PROGRAMS, file));
  await app.write("main.ts", PRINT_TOUR);
}, TIMEOUT_MS);

afterAll(() => rm(directory, { recursive: true, force: true }), TIMEOUT_MS);

function expectTour(ran) {
  expect(ran.exitCode, ran.report).toBe(0);
  expect(JSON.parse(ran.stdout)).toEqual(EXPECTED);
}

/** Bundles `contents` into a directory that has no `node_modules` above it, unless `where` does. */
async function bundle(contents, format, { where = join(directory, "out"), ...options } = {}) {
  const outfile = join(where, `${crypto.randomUUID()}.${format === "esm" ? "mjs" : "cjs"}`);
  const stdin = { contents, resolveDir: app.folder };
  await build({
    stdin,
    outfile,
    format,
    bundle: true,
    platform: "node",
    logLevel: "error",
    ...options,
  });
  return outfile;
}

describe("CommonJS", { timeout: TIMEOUT_MS }, () => {
  it("every entry point loads, and can be spied on, under Jest's default settings", async () => {
    const test = `test.each(${JSON.stringify(ENTRY_POINTS)})("%s", (entry) => {
      const hasOnlyTypes = ${JSON.stringify(ONLY_TYPES)}.includes(entry);
      expect(Object.keys(require(entry)).length === 0).toBe(hasOnlyTypes);
    });
    test("an export can be spied on", () => {
      jest.spyOn(require("quorate/wal"), "openWal").mockReturnValue("mocked");
      expect(require("quorate/wal").openWal()).toBe("mocked");
    });`;
    await app.write("plain/entries.test.js", test);
    const ran = await app.bin("jest", "--runInBand", "plain");
    expect(ran.exitCode, ran.report).toBe(0);
  });

  it("a NestJS project tests code that uses the packages", async () => {
    const tsconfig = {
      target: "es2023",
      module: "commonjs",
      strict: true,
      esModuleInterop: true,
      resolveJsonModule: true,
      experimentalDecorators: true,
      emitDecoratorMetadata: true,
    };
    const config = { transform: { "\\.ts$": ["ts-jest", { tsconfig }] } };
    const ran = await app.bin("jest", "--runInBand", `--config=${JSON.stringify(config)}`, "ring");
    expect(ran.exitCode, ran.report).toBe(0);
  });

  it.each(["commonjs", "node16"])("TypeScript 5.9 compiles with module: %s", async (module) => {
    const flags = ["--strict", "--target", "es2022", "--types", "node", "--module", module];
    const compiled = await app.bin(
      "tsc",
      ...flags,
      "--skipLibCheck",
      "--outDir",
      module,
      "main.ts",
    );
    expect(compiled.exitCode, compiled.report).toBe(0);
    // The flag makes Node.js load the CommonJS files, as Jest does.
    expectTour(await app.node(["--no-experimental-require-module", `${module}/main.js`]));
  });

  it.each([
    ["commonjs", ["all.ts"]],
    ["node16", ["all.cts", "all.mts"]],
  ])("the declarations of every entry point are valid with module: %s", async (module, files) => {
    const code = ENTRY_POINTS.map((entry, at) => `export * as e${at} from "${entry}";`).join("\n");
    for (const file of files) await app.write(file, code);
    const flags = ["--strict", "--target", "es2022", "--types", "node", "--module", module];
    const ran = await app.bin("tsc", ...flags, "--esModuleInterop", "--noEmit", ...files);
    // Errors in the declarations of other packages are not ours to fix.
    const lines = ran.stdout.split("\n");
    expect(lines.filter((line) => /^(all\.|node_modules\/quorate\/|error)/.test(line))).toEqual([]);
  });

  const BOTH_FORMATS = `const required = require("quorate/wal");
    import("quorate/wal").then((imported) => console.log(
      required.WalError === imported.WalError,
      new required.WalError("closed", "") instanceof imported.WalError,
      new imported.WalError("closed", "") instanceof required.WalError,
      new imported.WalError("closed", "") instanceof require("quorate/transport").TransportError,
    ));`;

  it("require and import load the same copy in Node.js", async () => {
    const ran = await app.node(["-e", BOTH_FORMATS]);
    expect(ran.stdout, ran.report).toBe("true true true false\n");
  });

  it("an error from one format is an instance of its class in the other", async () => {
    const ran = await app.node(["--no-experimental-require-module", "-e", BOTH_FORMATS]);
    expect(ran.stdout, ran.report).toBe("false true true false\n");
  });
});

describe.each(["esm", "cjs"])(
  "a single-file esbuild bundle, %s",
  { timeout: TIMEOUT_MS },
  (format) => {
    /** esbuild needs this to bundle CommonJS packages, such as Fastify, into an ES module. */
    const REQUIRE = `import { createRequire as requireFrom } from "node:module"; const require = requireFrom(import.meta.url);`;
    const withRequire = { banner: { js: format === "esm" ? REQUIRE : "" } };
    const report = (call) =>
      `${call}.then(() => console.log("done"), (error) => console.log(error.message));`;

    it("runs the eight headline packages, minified", async () => {
      expectTour(await app.node([await bundle(PRINT_TOUR, format, { minify: true })]));
    });

    it("loads every entry point", async () => {
      const imports = ENTRY_POINTS.map((entry, at) => `import * as e${at} from "${entry}";`);
      const code = `${imports.join("")} console.log([${ENTRY_POINTS.map((_, at) => `e${at}`).join()}].length);`;
      const options = { ...withRequire, where: app.folder, external: ["lmdb"] };
      const ran = await app.node([await bundle(code, format, options)]);
      expect(ran.stdout, ran.report).toBe(`${ENTRY_POINTS.length}\n`);
    });

    it("keeps stream state in LMDB", async () => {
      const code = `import { createPipeline, fromArray, MemorySink, runPipeline, tumbling, boundedDisorder } from "quorate/stream";
      import { lmdbState } from "quorate/stream/lmdb";
      const sink = new MemorySink();
      const pipeline = createPipeline();
      pipeline.from(fromArray([1, 2, 3]), { watermarks: boundedDisorder((at) => at, 0) })
        .keyBy(() => "all").window(tumbling(10))
        .aggregate({ create: () => 0, add: (sum, value) => sum + value, result: (sum) => sum })
        .to(sink, "sums");
      runPipeline(pipeline, { state: lmdbState({ directory: "state-${format}" }) }).done
        .then(() => console.log(JSON.stringify(sink.committed)));`;
      const ran = await app.node([await bundle(code, format, { where: app.folder })]);
      expect(ran.stdout, ran.report).toMatch(/\b6\b/);
    });

    it("names what to keep external when MapReduce runs a job module", async () => {
      await app.write("words.txt", "to be\n");
      const job = await bundle(
        `import { textLines } from "quorate/mapreduce";
      import { wordCount } from "quorate/mapreduce/jobs";
      export default wordCount({ input: textLines("words.txt") });`,
        "esm",
      );
      const call = `runJob(${JSON.stringify(job)}, { output: "counts", workers: 2 })`;
      const main = await bundle(
        `import { runJob } from "quorate/mapreduce"; ${report(call)}`,
        format,
      );
      const ran = await app.node([main]);
      expect(ran.stdout, ran.report).toContain(ADVICE);
    });

    it.each([
      ["runProgram", "quorate/stream", 'runProgram("file:///program.mjs")'],
      ["dashboardFiles", "quorate/cluster/administration", "dashboardFiles()"],
      ["startCluster", "quorate/reference-cluster", 'startCluster({ directory: "data", port: 0 })'],
    ])("names what to keep external when %s needs a file", async (name, entry, call) => {
      const code = `import { ${name} } from "${entry}"; ${report(call)}`;
      const options = { ...withRequire, external: ["lmdb"] };
      const ran = await app.node([await bundle(code, format, options)]);
      expect(ran.stdout, ran.report).toContain(ADVICE);
    });
  },
);

describe("other bundlers and runtimes", { timeout: TIMEOUT_MS }, () => {
  beforeAll(async () => {
    const entryPoints = [join(app.folder, "main.ts")];
    const outfile = join(app.folder, "tour.mjs");
    await build({
      entryPoints,
      outfile,
      bundle: true,
      packages: "external",
      platform: "node",
      format: "esm",
    });
  });

  it("a webpack bundle runs the eight headline packages", async () => {
    const config = {
      entry: "./tour.mjs",
      target: "node",
      mode: "none",
      output: { path: join(directory, "webpack") },
    };
    const built = await app.node([
      "-e",
      `require("webpack")(${JSON.stringify(config)}, (error, stats) => console.log(error ?? stats.toString("errors-only")))`,
    ]);
    expect(built.stdout.trim(), built.report).toBe("");
    expectTour(await app.node([join(directory, "webpack/main.js")]));
  });

  it("Bun runs the eight headline packages", async () => {
    expectTour(await app.bin("bun", "tour.mjs"));
  });

  it("Deno runs the eight headline packages", async () => {
    expectTour(await app.bin("deno", "run", "--allow-all", "tour.mjs"));
  });

  it("a browser runs consistent hashing", async ({ skip }) => {
    if (!hasProgram("chromium")) skip("chromium is not installed");
    const code = `import { createRing } from "quorate/consistent-hashing";
      document.title = createRing({ nodes: ["cache-1", "cache-2", "cache-3"] }).locate("user:42");`;
    await bundle(code, "iife", { platform: "browser", outfile: join(app.folder, "page.js") });
    await app.write("page.html", `<title></title><script src="page.js"></script>`);
    const args = [
      "--headless",
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      ...(process.getuid?.() === 0 ? ["--no-sandbox"] : []),
      `--user-data-dir=${join(directory, "browser")}`,
      "--dump-dom",
      "page.html",
    ];
    const ran = await run("chromium", args, { cwd: app.folder, timeoutMs: TIMEOUT_MS });
    expect(ran.stdout, ran.report).toContain(`<title>${EXPECTED.hashing}</title>`);
  });
});
