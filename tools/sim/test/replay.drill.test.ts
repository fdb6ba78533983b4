import { execFile } from "node:child_process";
import { basename, join } from "node:path";
import { promisify } from "node:util";
import { expect, test, vi } from "vitest";
import { withBundle } from "../src/bundle.ts";
import { REPOSITORY, targetFiles } from "../src/target-files.ts";

const targets = targetFiles(join(REPOSITORY, "packages")).map((file) => [
  basename(file, ".sim.ts"),
  file,
]);

vi.spyOn(process, "emitWarning").mockImplementation(() => {});

test.each(targets)(
  "a seed of %s runs in a bundle as it does when it is replayed from source",
  async (_name, file) => {
    const main = [
      `import target from ${JSON.stringify(file)};`,
      'console.log((await target.run(2, { mode: "safety" })).traceHash);',
    ];
    const { stdout } = await withBundle(main, undefined, (program) =>
      promisify(execFile)(process.execPath, ["--no-warnings", program], { cwd: REPOSITORY }),
    );
    const { default: target } = await import(file);
    expect(stdout.trim()).toBe((await target.run(2, { mode: "safety" })).traceHash);
  },
  300_000,
);
