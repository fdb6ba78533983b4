import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { publicPackages, ROOT } from "@quorate/packaging/workspace";
import { lexer } from "marked";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { run, withOwnPorts } from "../src/command.ts";
import { Terminal } from "../src/terminal.ts";
import { WorkspaceCopy } from "../src/workspace-copy.ts";

const TIMEOUT_MS = 900_000;
const INSTRUCTION = /[Ss]ave this as `(.+?)` and run `(.+?)`/;
const READMES = publicPackages().map(({ name }) => `packages/${name}/README.md`);

let directory;
let clone;

beforeAll(async () => {
  directory = mkdtempSync(join(tmpdir(), "quorate-readmes-"));
  clone = await WorkspaceCopy.clone(join(directory, "quorate"));
});
afterAll(() => rmSync(directory, { recursive: true, force: true }), TIMEOUT_MS);

const read = (path) => readFileSync(join(ROOT, path), "utf8");

/** Reads a README from the top to its first example. */
function stepsOf(readme) {
  const tokens = lexer(read(readme));
  const at = tokens.findIndex(({ lang }) => lang === "ts");
  const above = tokens.slice(0, at);
  const [, file, command] = INSTRUCTION.exec(
    above.findLast(({ type }) => type === "paragraph").raw,
  );
  const setup = above.flatMap(({ lang, text }) => (lang === "sh" ? text.split("\n") : []));
  return { setup, file, command, code: tokens[at].text };
}

/** Runs commands in the clone, and resolves with the directory in which they end. */
async function enter(commands) {
  const script = [...commands, "pwd"].join("\n");
  return (await clone.run("bash", ["-ec", script])).trimEnd().split("\n").at(-1);
}

/** Saves the example in `cwd`, runs its command, and resolves with what it prints. */
async function outputOf({ file, command, code }, cwd) {
  writeFileSync(join(cwd, file), await withOwnPorts(code));
  if (command.endsWith(" up")) {
    const terminal = new Terminal(cwd);
    onTestFinished(() => terminal.stop());
    const [line] = await terminal.run(`${command} --port 0 &`, 1);
    expect(line).toContain(" is up at ");
    return line;
  }
  const ran = await run("bash", ["-c", command], { cwd, timeoutMs: TIMEOUT_MS });
  expect(ran.exitCode, ran.report).toBe(0);
  return ran.stdout;
}

describe("in a fresh clone, after only its first command", { timeout: TIMEOUT_MS }, () => {
  it("the root README's example prints 2, and 4 the next time", async () => {
    const steps = stepsOf("README.md");
    // `--once` ends the demo, for which a reader presses Ctrl-C.
    const cwd = await enter([steps.setup[0].replace(/ +#.*/, " --once --orders 200")]);
    expect([await outputOf(steps, cwd), await outputOf(steps, cwd)]).toEqual(["2\n", "4\n"]);
  });

  it.each(READMES)("the example of %s runs", async (readme) => {
    expect(await outputOf(stepsOf(readme), clone.directory)).not.toBe("");
  });

  it("the examples leave nothing for git to report", async () => {
    expect(await clone.run("git", ["status", "--short"])).toBe("");
  });
});

describe("followed from the top, with a new app", { timeout: TIMEOUT_MS }, () => {
  let app;

  beforeEach(() => {
    app = join(directory, "my-app");
    rmSync(app, { recursive: true, force: true });
  });

  it("the root README's example also runs in the app that it installs", async () => {
    const [, commands] = /^## Install\n[^]*?```sh\n([^]*?)```/m.exec(read("README.md"));
    expect(await enter([commands])).toBe(app);
    expect(await outputOf(stepsOf("README.md"), app)).toBe("2\n");
  });

  it.each(READMES)("%s installs and runs its example", async (readme) => {
    const steps = stepsOf(readme);
    expect(await enter(steps.setup)).toBe(app);
    expect(await outputOf(steps, app)).not.toBe("");
  });
});
