import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "@quorate/servers";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { run } from "../src/command.ts";
import { PREVIOUS_RELEASE } from "../src/previous-release.ts";
import { WorkspaceCopy } from "../src/workspace-copy.ts";
import { compileRecipe, withJob } from "./recipe-project.ts";

const SOON = { timeout: 120_000, interval: 200 };
const PACE_MS = 100;
const EXIT_RESTART = 75;
const TOKEN = "operator";
const HOTELS = ["ritz", "plaza", "savoy", "adlon"];
const COMMANDS = {
  n: "node",
  b: "bookings",
  g: "gateway",
  m: "mailer",
  a: "analytics",
  r: "reminders",
};
/** The processes of each machine. Upgrading by machine mixes the versions of every pair of kinds. */
const MACHINES = [
  ["n1", "b1", "g1", "m1"],
  ["n2", "b2", "a1", "r1"],
  ["n3", "b3", "g2", "m2"],
];

let release;
beforeAll(async () => {
  release = mkdtempSync(join(tmpdir(), "release-"));
  await (await WorkspaceCopy.ofCommit(PREVIOUS_RELEASE, release)).run("pnpm", ["build"]);
}, 900_000);
afterAll(() => rmSync(release, { recursive: true }));

/** The previous release's recipe with its job, once on its own packages and once on today's. */
function compileBoth() {
  const from = withJob(join(release, "packages/reference-cluster/recipe"));
  const [old, current] = [compileRecipe({ from }).project, compileRecipe({ from }).project];
  mkdirSync(join(old, "node_modules/@quorate"), { recursive: true });
  for (const name of readdirSync(join(release, "packages"))) {
    symlinkSync(join(release, "packages", name), join(old, "node_modules/@quorate", name));
  }
  return { old, current };
}

async function createCluster() {
  const directory = mkdtempSync(join(tmpdir(), "recipe-upgrade-"));
  const ports = {};
  for (const id of MACHINES.flat()) if (!/^[mr]/.test(id)) ports[id] = await freePort();
  const tables = Object.entries({ ...COMMANDS, n: "nodes", g: "gateways" }).map(([kind, name]) => {
    const ids = MACHINES.flat().filter((id) => id.startsWith(kind));
    const entries = ids.map((id) => `${id} = "127.0.0.1${id in ports ? `:${ports[id]}` : ""}"`);
    return `${name} = { ${entries.join(", ")} }`;
  });
  const config = join(directory, "cluster.toml");
  const sha256 = createHash("sha256").update(TOKEN).digest("hex");
  const tokens = `tokens = [{ name = "operator", role = "admin", sha256 = "${sha256}" }]`;
  const file = ['cluster = "hotels"', tokens, ...tables].join("\n");
  writeFileSync(config, file);

  const running = new Map();
  const output = Object.fromEntries(MACHINES.flat().map((id) => [id, ""]));
  const stop = async (id, signal = "SIGTERM") => {
    const { child, closed } = running.get(id);
    running.delete(id);
    child.kill(signal);
    return (await closed)[0];
  };
  onTestFinished(async ({ task }) => {
    await Promise.all([...running.keys()].map((id) => stop(id, "SIGKILL")));
    for (const [id, text] of task.result?.state === "fail" ? Object.entries(output) : []) {
      console.log(`${id}:\n${text.replaceAll(/^.*(Dear |sent reminder).*\n/gm, "")}`);
    }
    rmSync(directory, { recursive: true });
  });
  /** Like systemd, starts a process again when it exits for `restart`. */
  const supervise = (id, project) => {
    const args = ["app.mjs", COMMANDS[id[0]], "--id", id, "--config", config];
    const child = spawn(process.execPath, args, { cwd: project });
    for (const stream of [child.stdout, child.stderr]) {
      stream.on("data", (text) => (output[id] += text));
    }
    const closed = once(child, "close");
    running.set(id, { child, closed });
    void closed.then(
      ([code]) => code === EXIT_RESTART && running.has(id) && supervise(id, project),
    );
  };
  const start = async (id, project) => {
    const offset = output[id].length;
    supervise(id, project);
    await expect.poll(() => output[id].slice(offset), SOON).toContain('"started"');
  };
  const command = async (project, gateway, ...args) => {
    // A command calls the first gateway of its file.
    const own = join(directory, `${gateway}.toml`);
    const only = `gateways = { ${gateway} = "127.0.0.1:${ports[gateway]}" }`;
    writeFileSync(own, file.replace(/^gateways = .*/m, only));
    const options = { cwd: project, timeoutMs: SOON.timeout, env: { QUORATE_TOKEN: TOKEN } };
    const result = await run(process.execPath, ["app.mjs", ...args, "--config", own], options);
    expect(result.exitCode, result.report).toBe(0);
    return result.stdout;
  };
  const send = async (gateway, method, path) => {
    const headers = { authorization: `Bearer ${TOKEN}` };
    const response = await fetch(`http://127.0.0.1:${ports[gateway]}${path}`, { method, headers });
    return { status: response.status, body: await response.text() };
  };
  return { directory, output, start, stop, command, send };
}

it("the previous release's recipe is upgraded one process at a time, and no request fails", async () => {
  const { old, current } = compileBoth();
  const resolve = ["--print", 'require.resolve("@quorate/cluster/app")'];
  const resolved = await run(process.execPath, resolve, { cwd: old, timeoutMs: SOON.timeout });
  expect(resolved.stdout).toContain(release);
  const { directory, output, start, stop, command, send } = await createCluster();
  const backups = join(directory, "backups");
  const inService = new Set(["g1", "g2"]);
  const get = async (gateway, path) => JSON.parse((await send(gateway, "GET", path)).body);
  const untilWhole = async () => {
    for (const gateway of inService) {
      const states = async () => {
        const { nodes, services } = await get(gateway, "/_cluster/status");
        return [...nodes, ...services].map(({ state }) => state);
      };
      await expect.poll(states, SOON).toEqual(["up", "up", "up", "healthy", "healthy", "healthy"]);
    }
  };
  await Promise.all(MACHINES.flat().map((id) => start(id, old)));
  await untilWhole();

  const rooms: string[] = [];
  const failures = [];
  const load = new AbortController();
  onTestFinished(() => load.abort());
  const guests = [0, 1].map(async (guest) => {
    while (!load.signal.aborted) {
      const room = `${HOTELS[rooms.length % HOTELS.length]}/${rooms.length}`;
      rooms.push(room);
      for (const path of [`/book/${room}/ada`, `/remind/${room}/ada?at=2020-01-01T00:00:00Z`]) {
        const gateway = [...inService][guest % inService.size];
        const response = await send(gateway, "PUT", path).catch((error) => ({ error }));
        if (response.status !== 200) failures.push({ path, gateway, ...response });
      }
      await sleep(PACE_MS);
    }
  });
  const untilMoreBookings = () =>
    expect.poll(() => rooms.length, SOON).toBeGreaterThan(rooms.length + 10);
  await untilMoreBookings();
  await command(old, "g1", "backup", "create", backups);

  for (const machine of MACHINES) {
    for (const id of machine) {
      const isGateway = inService.delete(id); // As a load balancer does when its health check fails.
      expect({ id, exitCode: await stop(id) }).toEqual({ id, exitCode: 0 });
      await start(id, current);
      if (isGateway) inService.add(id);
      await untilWhole();
      await untilMoreBookings();
    }
    // g1 is upgraded with the first machine, and g2 with the last.
    for (const [project, gateway] of [
      [old, "g1"],
      [old, "g2"],
      [current, "g2"],
    ]) {
      await expect.poll(() => command(project, gateway, "status"), SOON).toContain("Healthy");
      await command(project, gateway, "backup", "create", join(project, "backups"));
    }
    await command(current, "g1", "backup", "create", backups);
    await command(old, "g2", "backup", "create", backups);
  }
  await command(current, "g1", "restart", "bookings");
  load.abort();
  await Promise.all(guests);
  console.log(`${rooms.length} bookings`);
  expect(failures).toEqual([]);

  const roomsOf = (hotel) => rooms.filter((room) => room.startsWith(`${hotel}/`));
  for (const hotel of HOTELS) {
    const taken = (await get("g1", `/taken/${hotel}`)).map((room) => `${hotel}/${room}`);
    expect(taken.toSorted()).toEqual(roomsOf(hotel).toSorted());
  }
  await expect
    .poll(() => get("g2", "/counts"), SOON)
    .toEqual(HOTELS.toSorted().map((hotel) => ({ hotel, rooms: roomsOf(hotel).length })));
  const report = async () => (await send("g1", "GET", "/report")).body;
  await expect.poll(report, SOON).toBe(`ada ${rooms.length}\n`);
  const distinct = (text, pattern) => new Set(text.match(pattern)).size;
  const sent = () => ({
    mails: distinct(output.m1 + output.m2, /Dear ada, room \d+ /g),
    reminders: distinct(output.r1, /sent reminder\/\w+\/\d+\//g),
  });
  await expect.poll(sent, SOON).toEqual({ mails: rooms.length, reminders: rooms.length });
  for (const place of [backups, join(old, "backups"), join(current, "backups")]) {
    const verify = ["app.mjs", "backup", "verify", place];
    const verified = await run(process.execPath, verify, { cwd: current, timeoutMs: SOON.timeout });
    expect(verified.exitCode, verified.report).toBe(0);
  }
}, 900_000);
