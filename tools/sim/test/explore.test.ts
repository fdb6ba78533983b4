import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { parseExploreCommand, runExplorations } from "../src/explore.ts";
import { REPOSITORY } from "../src/target-files.ts";

const EXPLORER = join(REPOSITORY, "tools/test-kit/src/explorer");

/**
 * At its timeout, n1 sends "a", "b" and "c" to n2. That node collects them in a private field, and
 * its writes store what it has collected. The exploration prints every text that reaches the disk.
 */
const LETTERS = `
  import { enumerate } from ${JSON.stringify(join(EXPLORER, "enumerate.ts"))};
  class Core {
    #text; #messages = []; #write;
    constructor(id, text) { this.server = { id, term: 0, snapshot: { index: 0, term: 0 } }; this.#text = text; }
    tick() { if (this.server.id === "n1") this.#messages = [..."abc"].map((type) => ({ to: "n2", message: { type } })); }
    receive(from, { type }) { this.#write = { text: (this.#text += type), persisted() {} }; }
    persisted() {}
    takeChangesEnded() { return []; }
    ready() {
      const ready = { messages: this.#messages, write: this.#write, committed: [], snapshotsToSend: [] };
      this.#messages = []; this.#write = undefined;
      return ready;
    }
  }
  export default async (isFull, print) => {
    const none = { nodes: 2, terms: 0, timeouts: 1, commands: 0, restarts: 0, duplicates: 0 };
    for (const bounds of [{}, { duplicates: 1 }, { deviations: 0 }, { deviations: 1 }]) {
      const stored = new Set();
      const { failed } = enumerate({
        createDisk: (id) => ({ text: "", pending: [], start() { return new Core(id, this.text); }, storeWrite() { this.text = this.pending[0].text; return this.pending.splice(0, 1); } }),
        createWitness: (id, report) => ({ before() {}, after() {}, stored: ({ text }) => report(text) }),
        createProof: () => ({ add: (text) => stored.add(text) }),
        termOf: () => 0,
      }, { ...none, ...bounds });
      print(JSON.stringify(failed ?? [...stored].sort()));
    }
    return true;
  };`;

/** Every non-empty sequence that uses each of `letters` at most once. */
function arrangements(letters: string): string[] {
  const all = letters.split("").flatMap((letter) => {
    const rests = ["", ...arrangements(letters.replace(letter, ""))];
    return rests.map((rest) => letter + rest);
  });
  return [...new Set(all)];
}

async function explore(packages: string, ...args: string[]) {
  const lines: string[] = [];
  const command = parseExploreCommand(args);
  const passed = await runExplorations(packages, command, (line) => lines.push(line));
  return { passed, lines };
}

describe("the enumeration", () => {
  const packages = mkdtempSync(join(tmpdir(), "quorate explore test-"));
  let stored: string[][];

  beforeAll(async () => {
    mkdirSync(join(packages, "toy", "sim"), { recursive: true });
    writeFileSync(join(packages, "toy", "sim", "letters.explore.ts"), LETTERS);
    const { lines } = await explore(packages);
    stored = lines.map((line) => JSON.parse(line.replace("letters: ", "")));
  }, 60_000);

  afterAll(() => rmSync(packages, { recursive: true }));

  it("runs every order of delivery and loss, although the state is private", () => {
    expect(stored[0]).toEqual(arrangements("abc").toSorted());
  });

  it("duplicates any one message at any time", () => {
    const expected = new Set(["aabc", "abbc", "abcc"].flatMap(arrangements));
    expect(stored[1]).toEqual([...expected].toSorted());
  });

  it("keeps the order of sending, except for the allowed deviations", () => {
    expect(stored[2]).toEqual(["a", "ab", "abc"]);
    expect(stored[3]).toEqual(["a", "ab", "abc", "ac", "acb", "b", "bc", "bca"]);
  });
});

describe("pnpm sim explore", () => {
  const packages = join(REPOSITORY, "packages");

  it("finds a planted bug, and prints its bounds and a short schedule", async () => {
    const { passed, lines } = await explore(
      packages,
      "--only",
      "raft",
      "--plant",
      "raft-core: quorum",
    );
    expect(passed).toBe(false);
    expect(lines[0]).toMatch(/^raft: nodes 3, terms 1, .* every order: \d+ states/);
    const [reason, ...schedule] = lines[1]!.split("\n");
    expect(reason).toContain("leads term 1 without stored votes of a quorum");
    expect(JSON.parse(schedule.join("")).steps).toEqual(["n1 times-out", "n1 writes"]);
  }, 60_000);

  it("rejects a name or a bug that does not exist", async () => {
    await expect(explore(packages, "--only", "pbft")).rejects.toThrow('named "pbft"');
    await expect(explore(packages, "--plant", "?!")).rejects.toThrow('contains "?!"');
  }, 60_000);
});
