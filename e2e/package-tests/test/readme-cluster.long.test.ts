import { fork, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { ROOT } from "@quorate/packaging/workspace";
import { freePort } from "@quorate/servers";
import { transform } from "esbuild";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { examplesIn } from "../src/code-blocks.ts";
import { run, withOwnPorts } from "../src/command.ts";
import { createExampleDirectory, EXAMPLE_TIMEOUT_MS } from "../src/run-example.ts";

const STOCK = 1_000_000_000;
const CALLERS = 50;
/** Follows the README's example: buys in a loop on request, and reports every purchase. */
const DRIVER = `
let isBuying = false;
let buyers = [];
async function buyRepeatedly() {
  while (isBuying) {
    const report = await shop.actions.buy(1).then((left) => ({ left }), ({ code }) => ({ code }));
    await new Promise((resolve) => process.send(report, resolve));
  }
}
process.on("message", async (command) => {
  isBuying = command === "buy";
  if (isBuying) buyers = Array.from({ length: ${CALLERS} }, buyRepeatedly);
  else await Promise.all(buyers);
  if (command === "leave") await shop.leave();
  const soup = command === "read" ? await shop.read((state) => state.soup) : undefined;
  process.send({ done: command, soup, ...shop.status() }, () => command === "leave" && process.disconnect());
});
process.send({ done: "start" });
`;

test.each(["raft", "paxos", "zab"])(
  "%s: the README's example applies each purchase once through kills, a join and a leave",
  { timeout: 240_000 },
  async (name) => {
    const cwd = await createExampleDirectory();
    const [{ code }] = examplesIn(readFileSync(join(ROOT, "packages", name, "README.md"), "utf8"));
    expect(code.split("\n").length).toBeLessThanOrEqual(25);
    const { code: javascript } = await transform(code, { loader: "ts" });
    const program = javascript.replace("soup: 100", `soup: ${STOCK}`) + DRIVER;
    writeFileSync(join(cwd, "voter.mjs"), program);
    writeFileSync(join(cwd, "joiner.mjs"), program.replace("  peers,", "  join: peers,"));

    const children = [];
    const results = [];
    const errors = [];
    let onPurchase = () => {};
    onTestFinished(async () => {
      await Promise.all(children.filter((child) => child.connected).map(kill));
      rmSync(cwd, { recursive: true, force: true });
    });
    const kill = (child) => (child.kill("SIGKILL"), once(child, "exit"));
    const response = (child) =>
      new Promise((resolve, reject) => {
        child.on("message", (message) => message.done && resolve(message));
        child.once("exit", (exitCode) => reject(new Error(`a node exited with ${exitCode}`)));
      });
    const command = (child, text) => (child.send(text), response(child));
    const purchases = (count) => {
      const target = results.length + count;
      return new Promise((resolve) => (onPurchase = () => results.length >= target && resolve()));
    };
    const start = async (file, address, peers) => {
      const args = [address.replace(":", "-"), address, ...peers];
      const stdio = ["ignore", "ignore", "inherit", "ipc"];
      const child = fork(file, args, { cwd, stdio, execArgv: [] }).setMaxListeners(0);
      children.push(child);
      child.on("message", ({ left, code: errorCode }) => {
        if (errorCode) errors.push(errorCode);
        if (left !== undefined) results.push(left);
        onPurchase();
      });
      await response(child);
      await command(child, "buy");
      return child;
    };

    const addresses = [];
    while (addresses.length < 4) addresses.push(`127.0.0.1:${await freePort()}`);
    const voters = addresses.slice(0, 3);
    const nodes = await Promise.all(voters.map((address) => start("voter.mjs", address, voters)));
    const KILLS = 4;
    for (let round = 0; round < KILLS; round++) {
      await purchases(2_000);
      const { leader } = await command(nodes[0], "read");
      await command(nodes[0], "buy");
      const at = round % 2 === 0 && leader ? voters.indexOf(leader) : round % 3;
      await kill(nodes[at]);
      await purchases(2_000);
      nodes[at] = await start("voter.mjs", voters[at], voters);
    }
    nodes.push(await start("joiner.mjs", addresses[3], [voters[1]]));
    await purchases(2_000);
    const [leaver] = nodes.splice(0, 1);
    const exit = once(leaver, "exit");
    await command(leaver, "leave");
    expect(await exit).toEqual([0, null]);
    await purchases(2_000);

    await Promise.all(nodes.map((node) => command(node, "pause")));
    const [first, ...others] = await Promise.all(nodes.map((node) => command(node, "read")));
    expect(others.map(({ soup }) => soup)).toEqual([first.soup, first.soup]);
    expect(first.voters.toSorted()).toEqual(addresses.slice(1).toSorted());
    // Each purchase returned its own remainder, so none was lost and then sold again.
    expect(new Set(results).size).toBe(results.length);
    expect(results.every((left) => left >= first.soup)).toBe(true);
    // Each start buys 2. A kill loses at most one report per caller.
    const unreported = STOCK - first.soup - results.length - 2 * children.length;
    const unknown = errors.filter((errorCode) => errorCode === "outcome-unknown").length;
    expect(unreported).toBeGreaterThanOrEqual(0);
    expect(unreported).toBeLessThanOrEqual(unknown + KILLS * CALLERS);
  },
);

describe("the counter of the getting started guide", () => {
  /** Replaces the import of `replicate`. The node's clock jumps ten minutes after its start. */
  const VIRTUAL_TIME = `
import { replicate as original } from "@quorate/raft";
import { VirtualClock } from "@quorate/runtime/testing";
async function replicate(options) {
  const clock = new VirtualClock();
  const node = await original(options, { clock });
  setImmediate(async () => {
    await clock.advance(600_000);
    setImmediate(() => process.stdout.write("still waiting", () => process.exit(0)));
  });
  return node;
}
`;

  /** Saves an edited copy of the program, and returns the arguments of the guide's three commands. */
  async function saveCounter(edit) {
    const guide = await withOwnPorts(readFileSync(join(ROOT, "docs/getting-started.md"), "utf8"));
    const { code } = await transform(edit(examplesIn(guide)[0].code), { loader: "ts" });
    const cwd = await createExampleDirectory();
    onTestFinished(() => rmSync(cwd, { recursive: true, force: true }));
    writeFileSync(join(cwd, "counter.mjs"), code);
    const commands = [...guide.matchAll(/^node counter\.mts (.+)$/gm)];
    expect(commands).toHaveLength(3);
    return { cwd, commands: commands.map(([, args]) => ["counter.mjs", ...args.split(" ")]) };
  }

  test("waits while the reader opens the other two terminals", async () => {
    const { cwd, commands } = await saveCounter((code) =>
      code.replace('import { replicate } from "@quorate/raft";', VIRTUAL_TIME),
    );
    const ran = await run(process.execPath, commands[0], { cwd, timeoutMs: EXAMPLE_TIMEOUT_MS });
    expect([ran.exitCode, ran.stdout], ran.report).toEqual([0, "still waiting"]);
  });

  test("shares one total among three nodes, through a kill and a restart of the leader", async () => {
    const { cwd, commands } = await saveCounter((code) => code.replace("(1_000)", "(20)"));
    const nodes = [];
    let leaderPid;
    let onChange = () => {};
    const kill = ({ child, closed }) => (child.kill("SIGKILL"), closed);
    onTestFinished(() => Promise.all(nodes.map(kill)));
    const start = (args) => {
      const child = spawn(process.execPath, args, { cwd, stdio: ["ignore", "pipe", "inherit"] });
      const node = { args, child, closed: once(child, "close"), totals: [], hasLed: false };
      nodes.push(node);
      child.on("exit", () => onChange());
      createInterface(child.stdout).on("line", (line) => {
        const [, total] = /^total: (\d+)$/.exec(line) ?? [];
        const [, pid] = /^This node leads\b.* kill -9 (\d+)$/.exec(line) ?? [];
        if (total) node.totals.push(Number(total));
        if (pid) [node.hasLed, leaderPid] = [true, Number(pid)];
        onChange();
      });
      return node;
    };
    const until = (isReached) =>
      new Promise((resolve, reject) => {
        onChange = () => {
          const exited = nodes.find(({ child }) => child.exitCode !== null);
          if (exited) reject(new Error(`a node exited with ${exited.child.exitCode}`));
          else if (isReached()) resolve();
        };
        onChange();
      });
    const allTotals = () => nodes.flatMap(({ totals }) => totals);
    const repeatedTotals = () => allTotals().filter((total, at, all) => all.indexOf(total) !== at);

    for (const args of commands) start(args);
    await until(() => leaderPid && nodes.every(({ totals }) => totals.length > 1));
    expect(repeatedTotals()).toEqual([]);

    const leader = nodes.find(({ child }) => child.pid === leaderPid);
    const others = nodes.filter((node) => node !== leader);
    await kill(leader);
    // Each node may have had one call in flight.
    const beforeKill = Math.max(...allTotals()) + nodes.length;
    await until(() => others.every(({ totals }) => totals.at(-1) > beforeKill));
    await until(() => others.some(({ hasLed }) => hasLed));

    const beforeRestart = Math.max(...allTotals());
    const restarted = start(leader.args);
    await until(() => restarted.totals.length > 1);
    expect(restarted.totals[0]).toBeGreaterThan(beforeRestart);
    expect(repeatedTotals()).toEqual([]);
  });
});

describe("the hotel of the cluster's README", { timeout: 120_000 }, () => {
  /** Serves the same routes under /expired, as if every holder's lock had expired unnoticed. */
  const EXPIRED_LOCKS = `
const locks = { mutex: () => ({ run: (work) => work() }) };
api.put("/expired/*", (c) =>
  api.fetch(new Request(c.req.url.replace("/expired", ""), { method: "PUT" }), { ...c.env, locks }),
);
`;
  let cwd;
  let up;
  let origin;

  beforeAll(async () => {
    cwd = await createExampleDirectory();
    const [{ code }] = examplesIn(readFileSync(join(ROOT, "packages/cluster/README.md"), "utf8"));
    writeFileSync(join(cwd, "hotel.ts"), code.replace(/^(?=const hotel =)/m, EXPIRED_LOCKS));
    const args = ["hotel.ts", "up", "--port", "0"];
    up = spawn(process.execPath, args, { cwd, stdio: ["ignore", "pipe", "inherit"] });
    const { value } = await createInterface(up.stdout)[Symbol.asyncIterator]().next();
    origin = /^hotel is up at (http:\S+)\/ /.exec(value)?.[1];
    if (!origin) throw new Error(`the hotel did not start; its first line was ${value}`);
  }, 120_000);

  afterAll(async () => {
    if (up?.kill()) await once(up, "exit");
    rmSync(cwd, { recursive: true, force: true });
  }, 60_000);

  /** Repeats a booking until its outcome is known, as a client should. */
  async function book(path) {
    for (;;) {
      const response = await fetch(origin + path, { method: "PUT" });
      const body = await response.text();
      if (![502, 503, 504].includes(response.status)) return { status: response.status, body };
    }
  }

  test("confirms a booking and its retry, and rejects another guest", async () => {
    const body = JSON.stringify({ room: "12", night: "2027-05-01", guest: "ada" });
    expect((await book("/rooms/12/2027-05-01/ada")).body).toBe(body);
    expect(await book("/rooms/12/2027-05-01/ada")).toEqual({ status: 200, body });
    expect((await book("/rooms/12/2027-05-01/bob")).status).toBe(409);
  });

  test.each([
    ["an empty guest", "/rooms/13/2027-05-01/", 404],
    ["a blank guest", "/rooms/13/2027-05-01/%20", 400],
    ["an empty room", "/rooms//2027-05-01/ada", 400],
    ["a date that does not exist", "/rooms/13/2027-02-30/ada", 400],
  ])("rejects %s", async (_name, path, status) => {
    expect((await book(path)).status).toBe(status);
  });

  test.each([
    ["held", "/rooms/14"],
    ["expired", "/expired/rooms/15"],
  ])("gives each night to one guest, and loses none, if the locks are %s", async (_name, room) => {
    const nights = ["2027-05-01", "2027-05-02", "2027-05-03"];
    const guests = ["ada", "bob", "cy", "dee"];
    const isBooked = async (night, guest) => (await book(`${room}/${night}/${guest}`)).status < 300;
    const bookAll = () =>
      Promise.all(nights.map((night) => Promise.all(guests.map((one) => isBooked(night, one)))));

    const first = await bookAll();
    expect(first.map((night) => night.filter(Boolean).length)).toEqual([1, 1, 1]);
    expect(await bookAll()).toEqual(first);
  });

  test("serves the dashboard at the README's address", async () => {
    const response = await fetch(`${origin}/_cluster/`);
    expect(await response.text()).toMatch(/^<!doctype html>/i);
  });
});
