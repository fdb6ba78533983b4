// Writes a reference cluster with one directory per machine, and `operator` with the certificate
// authority and the tokens. n4 has replaced n1. n3 and the streamer were down for the last three
// orders, and then the other nodes were killed.
import { equal, ok } from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { makeCertificates } from "@quorate/cluster/machines";
import { Agent, fetch } from "undici";

const MANIFEST = import.meta.resolve("@quorate/reference-cluster/package.json");
const COMMAND = fileURLToPath(new URL("bin/quorate.js", MANIFEST));
const CENTURY_MS = 36_500 * 86_400_000;
const MACHINES = { 1: ["n1"], 2: ["n2", "g1"], 3: ["n3", "live"], 4: ["n4", "s1"] };
const host = (machine) => `127.0.43.${machine}`;

const tokens = {};
function quorate(...args) {
  const env = { ...process.env, QUORATE_TOKEN: tokens.admin };
  const result = spawnSync(process.execPath, [COMMAND, ...args], { env, encoding: "utf8" });
  equal(result.status, 0, result.stderr);
  return result;
}

const children = new Map();
process.on("exit", () => children.forEach((child) => child.kill("SIGKILL")));
function start(machine, kind, id) {
  const args = [COMMAND, kind, "--config", `stored/machine-${machine}/cluster.toml`, "--id", id];
  children.set(id, spawn(process.execPath, [...process.execArgv, ...args], { stdio: "inherit" }));
}
async function stop(id, signal) {
  if (children.get(id).kill(signal)) await once(children.get(id), "exit");
}

async function retry(attempt) {
  for (let left = 100; ; left--) {
    try {
      return await attempt();
    } catch (error) {
      if (left === 0) throw error;
      await setTimeout(500);
    }
  }
}

let tokenEntries = "";
for (const role of ["read", "write", "admin"]) {
  const { stdout, stderr } = quorate("token", `${role}-client`, "--role", role);
  tokenEntries += stdout;
  tokens[role] = stderr.trim().split("\n").at(-1);
}
mkdirSync("stored/operator");
writeFileSync("stored/operator/tokens.json", `${JSON.stringify(tokens)}\n`);

// The validity is not an option. `makeCertificates` reads `now` for the start and then for the end
// of each certificate, so every second reading is a century later.
let readings = 0;
await makeCertificates({
  cluster: "orders",
  folder: "stored/operator/certificates",
  machines: Object.fromEntries(Object.entries(MACHINES).map(([at, names]) => [host(at), names])),
  now: { getTime: () => Date.now() + (readings++ % 2) * CENTURY_MS },
});

function deploy(machines) {
  const file = `cluster = "orders"
data = "data"
certificates = "certificates"
shards = 2

[nodes]
${machines.map((at) => `n${at} = "${host(at)}:1700${at}"`).join("\n")}

[services]
s1 = "${host(4)}:17005"

[gateways]
g1 = "${host(2)}:17006"

[streamers]
live = "${host(3)}"

[rate_limit]
requests = 10000
window_ms = 1000

[log]
level = "info"

[alerts]
disk_free_percent = 1
${tokenEntries}`;
  writeFileSync("stored/operator/cluster.toml", file);
  for (const at of Object.keys(MACHINES)) {
    const certificates = `stored/operator/certificates/${host(at)}`;
    cpSync(certificates, `stored/machine-${at}/certificates`, { recursive: true });
    writeFileSync(`stored/machine-${at}/cluster.toml`, file);
  }
}

const ca = readFileSync("stored/operator/certificates/authority.crt");
const dispatcher = new Agent({ connect: { ca } });
async function call(method, path, value) {
  const headers = { authorization: `Bearer ${tokens.admin}`, "content-type": "application/json" };
  const options = { method, headers, body: JSON.stringify(value), dispatcher };
  const response = await fetch(`https://${host(2)}:17006${path}`, options);
  const body = await response.json();
  ok(response.ok, JSON.stringify(body));
  return body;
}
async function placeOrders(...numbers) {
  for (const number of numbers) {
    const items = [{ dish: "Ramen", quantity: number, priceCents: 100 }];
    const order = { merchantId: `m${number}`, customerId: "ada", district: "Altona", items };
    await retry(() => call("PUT", `/orders/released-${number}`, order));
  }
}

deploy([1, 2, 3]);
for (const at of [1, 2, 3]) start(at, "node", `n${at}`);
start(4, "service", "s1");
start(2, "gateway", "g1");
start(3, "streamer", "live");
await placeOrders(1, 2, 3);

deploy([2, 3, 4]);
start(4, "node", "n4");
quorate("nodes", "replace", "n1", "n4", "--config", "stored/operator/cluster.toml");
await stop("n1", "SIGTERM");
rmSync("stored/machine-1", { recursive: true });
await retry(() => ok(JSON.parse(readFileSync("stored/machine-4/data/n4/node.json")).hasEntered));
await retry(async () => equal((await call("GET", "/live")).orders, 3));

for (const id of ["live", "n3"]) await stop(id, "SIGTERM");
await placeOrders(4, 5, 6);
for (const id of ["g1", "s1"]) await stop(id, "SIGTERM");
await Promise.all(["n2", "n4"].map((id) => stop(id, "SIGKILL")));
await dispatcher.close();
