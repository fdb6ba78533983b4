import { createHmac } from "node:crypto";
import { once } from "node:events";
import { cp, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { Agent, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import type { TLSSocket } from "node:tls";
import { generateToken } from "@quorate/cluster/nodes/internal";
import { makeCertificates } from "@quorate/cluster/machines";
import { closeNetwork, Host, openNetwork } from "@quorate/servers/namespaces";
import { expect, it, onTestFinished } from "vitest";

const PROGRAM = join(import.meta.dirname, "programs/bookings.ts");
const SOON = { timeout: 120_000, interval: 200 };
const SECRET = "of the test";
const ADMIN = generateToken("operator", "admin");
const MACHINES = [0, 1, 2];
const CLIENTS = 4;
/** The processes of each machine, in the order of a deployment. */
const PROCESSES = [
  ...["node", "api", "gateway"].flatMap((command) => MACHINES.map((at) => [command, at] as const)),
  ["counter", 0] as const,
];

const signature = (body: string) => createHmac("sha256", SECRET).update(body).digest("hex");

async function createMachines() {
  const root = await mkdtemp(join(tmpdir(), "bookings-"));
  const hosts = MACHINES.map((at) => new Host(at + 1));
  onTestFinished(async () => {
    for (const host of hosts) await host.remove();
    closeNetwork();
    await rm(root, { recursive: true });
  });
  const table = (prefix: string, port: number) =>
    `{ ${hosts.map(({ address }, at) => `${prefix}${at} = "${address}:${port}"`).join(", ")} }`;
  const file = `
    cluster = "hotel"
    certificates = "certificates"
    nodes = ${table("n", 7_000)}
    api = ${table("a", 7_001)}
    gateways = ${table("g", 8_443)}
    counter = { c0 = "${hosts[0].address}" }
    tokens = [{ name = "operator", role = "admin", sha256 = "${ADMIN.known.sha256}" }]`;
  const machines = Object.fromEntries(
    hosts.map(({ address }, at) => [address, ["n", "a", "g", "c"].map((prefix) => prefix + at)]),
  );
  const made = await makeCertificates({ cluster: "hotel", directory: join(root, "ca"), machines });
  for (const at of MACHINES) {
    await cp(made[at].directory, join(root, `${at}/certificates`), { recursive: true });
    await writeFile(join(root, `${at}/cluster.toml`), file);
  }
  const run = (at: number, args: readonly string[], release: number) => {
    const env = {
      SECRET,
      RELEASE: release,
      QUORATE_TOKEN: ADMIN.token,
    };
    const config = ["--config", join(root, `${at}/cluster.toml`)];
    let output = "";
    const child = hosts[at].run(PROGRAM, [...args, ...config], env, (more) => (output += more));
    return { child, output: () => output };
  };
  const running = new Map<string, ReturnType<typeof run>>();
  const start = async (command: string, at: number, release: number) => {
    const { child, output } = run(at, [command], release);
    running.set(command + at, { child, output });
    await expect.poll(output, SOON).toContain('"started"');
  };
  const stop = async (command: string, at: number) => {
    const { child, output } = running.get(command + at);
    child.kill("SIGTERM");
    expect((await once(child, "close"))[0], output()).toBe(0);
  };
  const command = async (...args: string[]) => {
    const { child, output } = run(0, args, 2);
    expect((await once(child, "close"))[0], output()).toBe(0);
  };
  const ca = await readFile(join(root, "0/certificates/authority.crt"));
  return { root, hosts, start, stop, command, agent: new Agent({ ca, keepAlive: true }) };
}

/**
 * Like a load balancer, it tries the next gateway only if it could not connect. When a listener
 * closes, the kernel refuses new connections and resets those in its backlog.
 */
function clientOf(hosts: readonly Host[], agent: Agent) {
  let turn = 0;
  return async function send(method: string, path: string, headers = {}, body = "") {
    const host = hosts[turn++ % hosts.length].address;
    const call = request({ host, port: 8_443, method, path, headers, agent }).end(body);
    try {
      const [response] = await once(call, "response");
      return { status: response.statusCode, body: await text(response) };
    } catch (error) {
      const hasConnected = (call.socket as TLSSocket | null)?.authorized;
      if (!hasConnected && ["ECONNREFUSED", "ECONNRESET"].includes(error.code)) {
        return send(method, path, headers, body);
      }
      return { status: error.code, body: error.message };
    }
  };
}

it(
  "a public Hono service on three machines is redeployed with a new store under load, and restored",
  { timeout: 900_000 },
  async (context) => {
    const obstacle = openNetwork({ isReachable: true });
    context.skip(obstacle !== undefined, `there are no network namespaces: ${obstacle}`);
    const { root, hosts, start, stop, command, agent } = await createMachines();
    const send = clientOf(hosts, agent);
    const get = async (path: string, headers?: object) =>
      JSON.parse((await send("GET", path, headers)).body);
    const admin = { authorization: `Bearer ${ADMIN.token}` };
    const untilWhole = () =>
      expect
        .poll(async () => {
          const { nodes, services } = await get("/_cluster/status", admin);
          return [...nodes, ...services].map(({ state }) => state);
        }, SOON)
        .toEqual(["up", "up", "up", "healthy", "healthy", "healthy"]);
    const startAll = (release: number, ...names: string[]) =>
      Promise.all(
        PROCESSES.filter(([name]) => names.includes(name)).map(([name, at]) =>
          start(name, at, release),
        ),
      );
    await startAll(1, "node", "gateway", "api", "counter");
    await untilWhole();

    const json = { "content-type": "application/json" };
    const credentials = JSON.stringify({ guest: "ada", code: signature("ada") });
    const guest = {
      authorization: `Bearer ${(await send("POST", "/login", json, credentials)).body}`,
    };
    const refused = [
      send("PUT", "/rooms/1"),
      send("PUT", "/rooms/1", admin),
      send("POST", "/payments", { "x-signature": signature("other") }, "{}"),
      send("GET", "/_cluster/status"),
      send("GET", "/_cluster/backup", guest),
    ];
    expect((await Promise.all(refused)).map(({ status }) => status)).toEqual(Array(5).fill(401));

    // No process is restarted here, so each must survive an unhandled rejection.
    expect((await send("GET", "/bug")).status).toBe(204);

    let booked = 0;
    const failures = [];
    const releases = new Set<string>();
    const book = async () => {
      const room = String(++booked);
      const booking = await send("PUT", `/rooms/${room}`, guest);
      if (booking.status === 201) releases.add(booking.body);
      else failures.push(booking);
      const event = `{ "room":  "${room}" }`;
      const payment = await send("POST", "/payments", { "x-signature": signature(event) }, event);
      if (payment.status !== 204) failures.push(payment);
    };
    const load = new AbortController();
    onTestFinished(() => load.abort());
    const clients = Array.from({ length: CLIENTS }, async () => {
      while (!load.signal.aborted) await book();
    });
    for (const [name, at] of PROCESSES) {
      await stop(name, at);
      await start(name, at, 2);
      await untilWhole();
    }
    load.abort();
    await Promise.all(clients);
    expect({ failures, releases }).toEqual({ failures: [], releases: new Set(["1", "2"]) });
    console.log(`${2 * booked} requests during the deployment`);

    expect((await send("PUT", "/rooms/1/review", guest, "quiet")).status).toBe(204);
    const expected = () => ({
      booked,
      paid: booked,
      counted: booked,
      reviews: { "review/1": "quiet" },
    });
    await expect.poll(() => get("/status"), SOON).toEqual(expected());

    await command("backup", "create", join(root, "backups"));
    for (const [at, host] of hosts.entries()) {
      await host.kill();
      await rm(join(root, `${at}/data`), { recursive: true });
    }
    await startAll(2, "node", "gateway");
    await command("backup", "restore", join(root, "backups"));
    await startAll(2, "api", "counter");
    await untilWhole();
    await expect.poll(() => get("/status"), SOON).toEqual(expected());
    await book();
    await expect.poll(() => get("/status"), SOON).toEqual(expected());
  },
);
