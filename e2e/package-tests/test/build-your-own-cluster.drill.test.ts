import { readFileSync } from "node:fs";
import { mkdtemp, realpath, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { ROOT } from "@quorate/packaging/workspace";
import { afterAll, beforeAll, describe, it } from "vitest";
import { packAllInOne } from "../src/all-in-one.ts";
import { EXAMPLE_LIBRARIES } from "../src/code-blocks.ts";
import { withOwnPorts } from "../src/command.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { checkStrictTypes } from "../src/strict-types.ts";
import { Terminal } from "../src/terminal.ts";
import { instructionsIn } from "../src/tutorial.ts";

const TIMEOUT_MS = 600_000;
const REPEAT_INTERVAL_MS = 200;
const REPEAT_TIMEOUT_MS = 60_000;
/** The tutorial's ports are 7000 to 7999. */
const PORT = /\b7\d{3}\b/g;

/** Stands in for ssh. A directory named after the host is the home directory on that machine. */
const SSH = 'ssh() { mkdir -p "machines/$1" && (cd "machines/$1" && shift && sh -c "$*"); }';
const SHOW_LOGS = "tail -n 20 machines/*/hotels/*.log";

const page = (suffix) =>
  readFileSync(join(ROOT, `docs/build-your-own-cluster${suffix}.md`), "utf8");

const block = (language, text) => `\n\`\`\`${language}\n${text}\n\`\`\`\n`;
const command = (commands, output = "", language = "sh") =>
  block(language, commands) + (output && block("text", output));
const repeated = (commands, output) => command(commands, output, "sh repeat");

/** Continues step 8: it is backed up before its last command, and restored into a new cluster. */
function withRestore(markdown) {
  const commands = instructionsIn(markdown).flatMap((each) => each.commands ?? []);
  const stop = commands.at(-1);
  const backup = (verb) =>
    command(`node app.ts backup ${verb} backups --config cluster.toml >&2; echo $?`, "0");
  const start = (machine, ...process) =>
    command(`ssh 10.0.0.${machine} sh hotels/start.sh ${process.join(" ")}`);
  const book = (path, result) =>
    repeated(`call -X PUT https://10.0.0.2:7302/book/${path}`, JSON.stringify({ result }));
  const counts = (rooms) => {
    const rows = Object.entries(rooms).map(([hotel, count]) => ({ hotel, rooms: count }));
    return repeated("call https://10.0.0.2:7302/counts", JSON.stringify(rows));
  };
  return [
    markdown.slice(0, markdown.indexOf(block("sh", stop))),
    backup("create"),
    command(stop),
    repeated('ps -o stat= -p "$(cat machines/*/hotels/*.pid | paste -sd,)" | grep -v Z'),
    // Only the nodes lose their data, so the stream still has checkpoints of the old cluster.
    command("rm -r machines/*/hotels/data/n[123]"),
    ...[1, 2, 3].map((machine) => start(machine, "node", `n${machine}`)),
    start(2, "gateway", "g2"),
    repeated("grep -c 'the gateway listens' machines/10.0.0.2/hotels/g2.log", "2"),
    backup("restore"),
    start(2, "bookings", "b2"),
    start(2, "mailer", "m2"),
    start(3, "analytics", "a1"),
    book("ritz/101/bob", "taken"),
    book("ritz/102/cy", "booked"),
    counts({ plaza: 1, ritz: 2 }),
    repeated("call https://10.0.0.2:7302/report | grep cy", "cy 1"),
  ].join("");
}

let root;
let app;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), "quorate-tutorial-"));
  app = await InstalledApp.create(join(root, "hotels"), { type: "module" });
  await app.npmInstall(packAllInOne(root), ...EXAMPLE_LIBRARIES);
}, TIMEOUT_MS);
afterAll(() => rm(root, { recursive: true, force: true }));

/**
 * Follows the instructions in a new directory, from which the installed package is found. The files
 * of `earlierPages` are saved first, without running their commands. Resolves with the directory.
 */
async function follow(markdown, { expect, onTestFinished }, earlierPages = "") {
  const directory = await realpath(await mkdtemp(join(app.folder, "reader-")));
  const terminal = new Terminal(directory);
  onTestFinished(() => terminal.stop());
  await terminal.run(SSH, 0);

  const earlierFiles = instructionsIn(earlierPages).filter(({ kind }) => kind === "save");
  for (const instruction of [
    ...earlierFiles,
    ...instructionsIn(await withOwnPorts(markdown, PORT)),
  ]) {
    if (instruction.kind === "save") {
      await writeFile(join(directory, instruction.name), instruction.content);
      continue;
    }
    const { commands, output, isRepeated } = instruction;
    const deadline = performance.now() + REPEAT_TIMEOUT_MS;
    let lines = await terminal.run(commands, isRepeated ? 0 : output.length);
    if (isRepeated) {
      while (!isDeepStrictEqual(lines, output) && performance.now() < deadline) {
        await sleep(REPEAT_INTERVAL_MS);
        lines = await terminal.run(commands, 0);
      }
    }
    // The pages abbreviate the directory. Several background processes print in any order.
    const printed = lines.map((line) => line.replaceAll(directory, "…"));
    const isOrdered = commands.split(" & ").length <= 2;
    const arrange = (list) => (isOrdered ? list : list.toSorted());
    if (!isDeepStrictEqual(arrange(printed), arrange(output))) await terminal.run(SHOW_LOGS, 0);
    expect(arrange(printed), terminal.transcript).toEqual(arrange(output));
  }
  return directory;
}

describe.concurrent("Build your own cluster", { timeout: TIMEOUT_MS }, () => {
  it("steps 1 to 7 and their failures print what the pages show", (context) =>
    follow(page("") + page("-jobs"), context));

  // Only Linux has more than one loopback address without configuration.
  it.runIf(process.platform === "linux")(
    "step 8 survives the loss of a machine, and counts on after a restore",
    async (context) => {
      const markdown = withRestore(page("-machines")).replaceAll("10.0.0.", "127.0.0.");
      const directory = await follow(markdown, context, page("") + page("-jobs"));
      // Here the libraries have the versions that a reader gets.
      const checked = await checkStrictTypes(directory);
      context.expect(checked.exitCode, checked.report).toBe(0);
    },
  );

  it("step 2 prints the same after the change for Paxos", (context) => {
    const [step] = /^## Step 2.*?(?=^## )/ms.exec(page(""));
    const [, raft, paxos] = /^```diff\n-(.+)\n\+(.+)\n```/m.exec(step);
    const changed = step.replace(`\n${raft}\n`, `\n${paxos}\n`);
    context.expect(changed).not.toBe(step);
    return follow(changed, context);
  });
});
