import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, it } from "vitest";

/** Each of these takes between half and twice the time of an empty Node.js to import. */
const COSTLY = ["node:http", "node:https", "node:tls"];

/** Imports a package in a new process, and lists the built-in modules and packages that it loads. */
async function importsOf(name: string): Promise<string[]> {
  const program = `
    import { registerHooks } from "node:module";
    const names = new Set();
    registerHooks({
      resolve(specifier, context, next) {
        const [name] = specifier.match(/^(@[^/]+\\/)?\\w[^/]*/) ?? [];
        if (name) names.add(name);
        return next(specifier, context);
      },
    });
    await import("@quorate/${name}");
    console.log(JSON.stringify([...names]));
  `;
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--input-type=module", "--eval", program],
    { cwd: import.meta.dirname },
  );
  return JSON.parse(stdout);
}

const CONSENSUS = ["@quorate/replication", "@quorate/transport", "@quorate/wal"];

it.each([
  ["consistent-hashing", [], ["node:crypto", "node:fs"]],
  ["load-balancer", ["@quorate/consistent-hashing"], ["node:crypto"]],
  ["transport", [], ["node:crypto", "node:net"]],
  ["raft", CONSENSUS, []],
  ["paxos", CONSENSUS, []],
  ["kv", [...CONSENSUS, "@quorate/raft", "sorted-btree"], []],
  ["message-queue", [...CONSENSUS, "@quorate/raft", "snappyjs"], []],
  ["stream", [], []],
  ["mapreduce", ["@quorate/records", "minimatch", "brace-expansion", "balanced-match"], []],
])("an import of %s loads only the modules that it needs", async (name, packages, unneeded) => {
  const allowed = new Set([`@quorate/${name}`, "@quorate/runtime", ...packages]);
  const forbidden = new Set([...COSTLY, ...unneeded]);
  const loaded = await importsOf(name);
  expect(loaded).toContain(`@quorate/${name}`);
  expect(
    loaded.filter((one) => (one.startsWith("node:") ? forbidden.has(one) : !allowed.has(one))),
  ).toEqual([]);
});
