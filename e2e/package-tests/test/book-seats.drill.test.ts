import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { get } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { makeCertificates } from "@quorate/cluster/machines";
import { ROOT } from "@quorate/packaging/workspace";
import { freePort } from "@quorate/servers";
import { afterAll, beforeAll, describe, expect, it, onTestFailed, onTestFinished } from "vitest";
import { packAllInOne } from "../src/all-in-one.ts";
import { run, withOwnPorts } from "../src/command.ts";
import { InstalledApp } from "../src/installed-app.ts";
import { checkStrictTypes } from "../src/strict-types.ts";
import { Terminal } from "../src/terminal.ts";
import { instructionsIn } from "../src/tutorial.ts";

const GUIDE = readFileSync(join(ROOT, "docs/book-seats.md"), "utf8");
const COMMAND = join(ROOT, "packages/raft/bin/quorate-replicate.js");
const DIFF = /^```diff\n(.+?)\n```$/ms;
const PORT = /\b7\d{3}\b/g;
const TIMEOUT_MS = 600_000;
const SOON = { timeout: 60_000, interval: 100 };
const CUSTOMERS = 6;
/** Each customer's pause between two seats, which sets the rate of the load. */
const THINK_MS = 50;

let root;
let app;

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), "quorate-seats-"));
  app = await InstalledApp.create(join(root, "seats"), { type: "module" });
  await app.npmInstall(packAllInOne(root), "hono", "@hono/node-server");
}, TIMEOUT_MS);
afterAll(() => rm(root, { recursive: true, force: true }));

async function edit(directory, name, before, after) {
  const content = await readFile(join(directory, name), "utf8");
  expect(content.split(before), `${before} in ${name}`).toHaveLength(2);
  await writeFile(join(directory, name), content.replace(before, after));
}

/** Applies the guide's diff. */
async function editForVersion2(directory) {
  for (const hunk of DIFF.exec(GUIDE)[1].split("\n@@\n")) {
    const without = (sign) =>
      hunk
        .split("\n")
        .flatMap((line) => (line.startsWith(sign) ? [] : line.slice(1)))
        .join("\n");
    await edit(directory, "booking.ts", without("+"), without("-"));
  }
}

/** Saves the listings in a new directory, with ports of their own. */
async function saveListings(algorithm) {
  const directory = await mkdtemp(join(app.folder, "reader-"));
  const guide = await withOwnPorts(GUIDE.replaceAll("quorate/raft", `quorate/${algorithm}`), PORT);
  for (const { kind, name, content } of instructionsIn(guide)) {
    if (kind === "save") await writeFile(join(directory, name), content);
  }
  const ports = /peers: .+/.exec(guide)[0].match(/(?<=:)\d+/g);
  return { directory, guide, ports };
}

/** Starts a listing, and resolves once it has printed `line`. */
async function start(cwd, args, line) {
  const env = { ...process.env, HOLD_MS: "5000" };
  const child = spawn(process.execPath, args, { cwd, env });
  const exit = once(child, "close");
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (more) => (output += more));
  const end = async (signal) => (child.kill(signal), (await exit)[0]);
  const printed = (text) => expect.poll(() => output, SOON).toContain(text);
  onTestFinished(() => end("SIGKILL"));
  onTestFailed(() => console.log(`${args.join(" ")}:\n${output}`));
  await printed(line);
  return { child, end, output: () => output };
}

const startNode = (directory, ...args) => start(directory, ["node.ts", ...args], "node caught up");

async function startWeb(directory) {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const put = async (path) => {
    const response = await fetch(`${url}/seats/${path}`, { method: "PUT" });
    return `${response.status} ${await response.text()}`;
  };
  const seats = async () => (await fetch(`${url}/seats`)).json();
  return { ...(await start(directory, ["web.ts", String(port)], "listening")), url, put, seats };
}

/** Runs the script, which must exit on its own. */
const runReport = (cwd) => run(process.execPath, ["report.ts"], { cwd, timeoutMs: 60_000 });

/** Maintains a seat map as the guide tells a browser to, and reconnects like an `EventSource`. */
function openBrowser({ url }) {
  const browser = { seats: undefined, reloads: 0, updates: 0 };
  const closed = new AbortController();
  onTestFinished(() => closed.abort());
  const follow = async () => {
    const [response] = await once(get(`${url}/events`, { signal: closed.signal }), "response");
    for await (const line of createInterface({ input: response })) {
      if (!line.startsWith("data: ")) continue;
      const data = JSON.parse(line.slice("data: ".length));
      if (!data.seat) browser.seats = data;
      else if (data.status === "free") delete browser.seats[data.seat];
      else browser.seats[data.seat] = data.status;
      browser[data.seat ? "updates" : "reloads"]++;
    }
  };
  void (async () => {
    while (!closed.signal.aborted) await follow().catch(() => sleep(SOON.interval));
  })();
  return browser;
}

const HELD = '200 {"status":"held"}';
const SOLD = '200 {"status":"sold"}';

/**
 * Customers compete for the rows A to Y. Some buy immediately, some when their hold is about to
 * expire, and the others never.
 */
function startLoad(webs) {
  const tally = { holds: 0, conflicts: 0, sales: [], failures: [] };
  const stopping = new AbortController();
  onTestFinished(() => stopping.abort());
  const latePurchases = [];
  let turn = 0;
  const send = async (path, success) => {
    const response = await webs[turn++ % webs.length].put(path).catch(String);
    if (response.startsWith("409")) tally.conflicts++;
    else if (response !== success) tally.failures.push(`${path}: ${response}`);
    return response === success;
  };
  const buy = async (seat, id) => {
    if (await send(`${seat}/holds/${id}/purchase`, SOLD)) tally.sales.push(seat);
  };
  let visits = 0;
  const customers = Array.from({ length: CUSTOMERS }, async () => {
    while (!stopping.signal.aborted) {
      const id = visits++;
      // Two visits in a row want the same seat, and later ones return to it.
      const at = (Math.floor(id / 1_000) * 150 + ((id >> 1) % 300)) % (25 * 99);
      const seat = String.fromCodePoint(65 + Math.floor(at / 99)) + ((at % 99) + 1);
      if (await send(`${seat}/holds/${id}`, HELD)) {
        const habit = tally.holds++ % 5;
        if (habit === 0) await buy(seat, id);
        if (habit === 1) latePurchases.push(sleep(4_900 + (id % 250)).then(() => buy(seat, id)));
      }
      await sleep(THINK_MS);
    }
  });
  return {
    tally,
    async awaitHolds(count) {
      const target = tally.holds + count;
      await expect.poll(() => tally.holds, SOON).toBeGreaterThanOrEqual(target);
    },
    async stop() {
      stopping.abort();
      await Promise.all(customers);
      await Promise.all(latePurchases);
    },
  };
}

describe("Book seats with replicated state", { timeout: TIMEOUT_MS }, () => {
  it("both versions of the listings pass a strict type check", async () => {
    const { directory } = await saveListings("raft");
    const first = await checkStrictTypes(directory);
    expect(first.exitCode, first.report).toBe(0);
    await editForVersion2(directory);
    const second = await checkStrictTypes(directory);
    expect(second.exitCode, second.report).toBe(0);
  });

  it("the commands print what the page shows", async () => {
    const { directory, guide } = await saveListings("raft");
    const terminal = new Terminal(directory);
    onTestFinished(() => terminal.stop());
    const follow = async (markdown) => {
      for (const { kind, commands, output, isRepeated } of instructionsIn(markdown)) {
        if (kind !== "run") continue;
        if (isRepeated) await expect.poll(() => terminal.run(commands, 0), SOON).toEqual(output);
        else
          expect(await terminal.run(commands, output.length), terminal.transcript).toEqual(output);
      }
    };
    const [before, , after] = guide.split(DIFF);
    await follow(before);
    await editForVersion2(directory);
    await follow(after);
  });

  it.each(["raft", "paxos"])(
    "%s: no seat is sold twice and each hold expires once, through a crash, a new version, a restore and the loss of all disks",
    async (algorithm) => {
      const { directory, ports } = await saveListings(algorithm);
      const nodes = await Promise.all(ports.map((port) => startNode(directory, port)));
      const webs = await Promise.all([startWeb(directory), startWeb(directory)]);
      // Socket buffers hide a slow browser for megabytes, so this process has a tiny backlog instead.
      await edit(directory, "updates.ts", "MAX_BACKLOG = 1_000", "MAX_BACKLOG = 2");
      const browsers = [...webs, await startWeb(directory)].map(openBrowser);
      const load = startLoad(webs);
      const { tally } = load;
      await load.awaitHolds(100);

      const leader = ports.indexOf(
        nodes[0]
          .output()
          .match(/(?<=leader: [\d.]+:)\d+/g)
          .at(-1),
      );
      await nodes[leader].end("SIGKILL");
      await load.awaitHolds(100);
      nodes[leader] = await startNode(directory, ports[leader]);

      await editForVersion2(directory);
      for (const [at, port] of ports.entries()) {
        expect(await nodes[at].end("SIGTERM")).toBe(0);
        nodes[at] = await startNode(directory, port);
        await load.awaitHolds(50);
      }
      await load.stop();
      expect(tally.failures).toEqual([]);
      expect(tally.sales).toEqual([...new Set(tally.sales)]);

      // `release` counts every run, so a lost or a repeated expiry changes the totals.
      const expectSettled = async () => {
        const seats = Object.fromEntries(tally.sales.map((seat) => [seat, "sold"]));
        await expect.poll(webs[0].seats, SOON).toEqual(seats);
        for (const browser of browsers) await expect.poll(() => browser.seats, SOON).toEqual(seats);
        const { exitCode, stdout, report } = await runReport(directory);
        expect(exitCode, report).toBe(0);
        const sold = tally.sales.length;
        expect(JSON.parse(stdout)).toEqual({ held: 0, sold, expired: tally.holds - sold });
      };
      await expectSettled();

      const pending = Array.from({ length: 20 }, (_, at) => `Z${at + 1}`);
      const responses = await Promise.all(pending.map((seat) => webs[0].put(`${seat}/holds/a`)));
      expect(responses).toEqual(pending.map(() => HELD));
      tally.holds += pending.length;
      const operate = async (...args) => {
        const line = [COMMAND, "--nodes", `127.0.0.1:${ports[0]}`, "--json", ...args];
        const ran = await run(process.execPath, line, { cwd: directory, timeoutMs: SOON.timeout });
        expect(ran.exitCode, ran.report).toBe(0);
        return JSON.parse(ran.stdout);
      };
      // The restore undoes this purchase, and the browsers must notice.
      expect(await webs[1].put("Z1/holds/a/purchase")).toBe(SOLD);
      for (const browser of browsers) await expect.poll(() => browser.seats.Z1, SOON).toBe("sold");
      const { changes } = await operate("history", "--action", "buy", "--limit", "100000");
      await operate("restore", "--before", changes.at(-1).position, "--yes");
      await expect.poll(async () => (await operate("status")).history.backupLagMs, SOON).toBe(0);
      await Promise.all(nodes.map((node) => node.end("SIGKILL")));
      await rm(join(directory, "data"), { recursive: true });
      await Promise.all(ports.map((port) => startNode(directory, port)));
      await expectSettled();

      expect(browsers[0].updates).toBeGreaterThan(tally.holds);
      expect(browsers[2].reloads).toBeGreaterThan(browsers[0].reloads);
      expect(await Promise.all(webs.map((web) => web.end("SIGTERM")))).toEqual([0, 0]);
      const { holds, sales, conflicts } = tally;
      const reloads = browsers.map((browser) => browser.reloads);
      console.log({ algorithm, holds, sales: sales.length, conflicts, reloads });
    },
  );

  it("a request that is repeated after outcome-unknown takes effect once", async () => {
    const { directory, ports } = await saveListings("raft");
    const nodes = await Promise.all(ports.map((port) => startNode(directory, port)));
    const web = await startWeb(directory);
    expect(await web.put("A0/holds/ada")).toMatch(/^404/);
    expect(await web.put("A1/holds/ada/purchase")).toBe('409 {"error":"not-held"}');
    for (const { child } of nodes) child.kill("SIGSTOP");
    expect(await web.put("A1/holds/ada")).toBe('503 {"error":"outcome-unknown"}');
    for (const { child } of nodes) child.kill("SIGCONT");
    expect(await web.put("A1/holds/ada")).toBe(HELD);
    expect(await web.put("A1/holds/ada/purchase")).toBe(SOLD);
    expect(await web.put("A1/holds/ada/purchase")).toBe(SOLD);
    expect(await web.put("A1/holds/ada")).toBe(SOLD);
    expect((await runReport(directory)).stdout).toBe('{"held":0,"sold":1,"expired":0}\n');
  });

  it("nodes with TLS serve the script only if it has a certificate, and it still exits", async () => {
    const { directory, ports } = await saveListings("raft");
    const machines = { "127.0.0.1": ["seats"] };
    const [made] = await makeCertificates({
      cluster: "seats",
      directory: join(directory, "ca"),
      machines,
    });
    const addTls = async (name, option) => {
      const tls = `tls: await readCertificates(${JSON.stringify(made.directory)}, "seats"),`;
      await edit(directory, name, option, `${tls} ${option}`);
      const imported = 'import { readCertificates } from "quorate/cluster/machines";';
      await edit(directory, name, `// ${name}`, imported);
    };
    await addTls("node.ts", "serveClients:");
    await Promise.all(ports.map((port) => startNode(directory, port)));
    const refused = await runReport(directory);
    expect(refused.exitCode, refused.report).toBe(1);
    expect(refused.report).toMatch(/TLS/);
    await addTls("client.ts", "nodes:");
    const { exitCode, stdout, report } = await runReport(directory);
    expect({ exitCode, stdout }, report).toEqual({
      exitCode: 0,
      stdout: '{"held":0,"sold":0,"expired":0}\n',
    });
  });
});
