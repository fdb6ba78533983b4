// Writes the directory `stored`: a cluster with a `cluster.toml` that has gained a store and a queue.
import { equal } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";

const GATEWAY = "http://127.0.0.1:17003";
const FILE = `cluster = "hotel"

[nodes]
n1 = "127.0.0.1:17001"

[desk]
d1 = "127.0.0.1:17002"

[gateways]
g1 = "127.0.0.1:17003"
`;

const children = [];
process.on("exit", () => children.forEach((child) => child.kill("SIGKILL")));
function start(kind, id, env = {}) {
  const args = ["program.mjs", kind, "--config", "stored/cluster.toml", "--id", id];
  const options = { env: { ...process.env, ...env }, stdio: "inherit" };
  children.push(spawn(process.execPath, [...process.execArgv, ...args], options));
}
async function stopAll() {
  while (children.length > 0) {
    if (children.at(-1).kill("SIGTERM")) await once(children.at(-1), "exit");
    children.pop();
  }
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
const readRecord = () => readFileSync("stored/data/n1/node.json", "utf8");

mkdirSync("stored");
writeFileSync("stored/cluster.toml", FILE);
start("node", "n1");
await retry(() => equal(JSON.parse(readRecord()).hasEntered, true));
await stopAll();

start("node", "n1", { ADDED: "1" });
start("desk", "d1", { ADDED: "1" });
start("gateway", "g1", { ADDED: "1" });
await retry(async () => equal((await fetch(`${GATEWAY}/guests/ada`, { method: "PUT" })).status, 200));
await retry(() => equal(readRecord().includes("isNew"), false));
await stopAll();
