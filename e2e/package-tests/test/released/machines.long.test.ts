import { cp, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePorts } from "@quorate/cluster/internal";
import { makeCertificates } from "@quorate/cluster/machines";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { Agent, fetch } from "undici";
import { describe, expect, it, onTestFailed, onTestFinished, vi } from "vitest";
import { COMMAND } from "../../src/all-in-one.ts";
import { releases, storedData } from "./releases.ts";

/** The timeouts catch hangs only. */
const TEST = { timeout: 300_000 };
const WAIT = { timeout: 120_000, interval: 200 };
/** The ports in `cluster.toml`. The last one is the gateway's. */
const STORED_PORTS = [17_002, 17_003, 17_004, 17_005, 17_006];
const ORDER = {
  merchantId: "m1",
  customerId: "bob",
  district: "Altona",
  items: [{ dish: "Gyoza", quantity: 1, priceCents: 5_000 }],
};

/** Moves the cluster to free ports, and returns the gateway's URL. */
async function moveToFreePorts(directory: string): Promise<string> {
  const ports = await freePorts(STORED_PORTS.length);
  for (const machine of [2, 3, 4]) {
    const path = join(directory, `machine-${machine}/cluster.toml`);
    let file = await readFile(path, "utf8");
    for (const [at, port] of STORED_PORTS.entries())
      file = file.replace(`:${port}"`, `:${ports[at]}"`);
    await writeFile(path, file);
  }
  return `https://127.0.43.2:${ports.at(-1)}`;
}

/** Returns a client that trusts the stored authority, and sends the stored token of a role. */
async function gatewayClient(directory: string, url: string) {
  const tokens = JSON.parse(await readFile(join(directory, "operator/tokens.json"), "utf8"));
  const ca = await readFile(join(directory, "operator/certificates/authority.crt"));
  const dispatcher = new Agent({ connect: { ca } });
  onTestFinished(() => dispatcher.destroy());
  return async (role: string, method: string, path: string, body?: object) => {
    const headers = {
      "content-type": "application/json",
      ...(role !== "anonymous" && { authorization: `Bearer ${tokens[role]}` }),
    };
    const options = { method, headers, body: JSON.stringify(body), dispatcher };
    const response = await fetch(url + path, options);
    return { status: response.status, body: await response.json() };
  };
}

/** Returns a function that starts a process on a machine. It is killed when the test ends. */
function processStarter(directory: string) {
  const quorate = new BuiltCommand(COMMAND);
  const children: Child[] = [];
  onTestFinished(() => quorate.killAll());
  onTestFailed(() => console.error(children.map(({ stdout, stderr }) => stdout + stderr).join("")));
  return (machine: number, kind: string, id: string): Child => {
    const config = join(directory, `machine-${machine}/cluster.toml`);
    const child = quorate.start(kind, "--config", config, "--id", id);
    children.push(child);
    return child;
  };
}

describe.each(releases("machines"))("a cluster of $release on three machines", (recording) => {
  it(
    "restarts with its members, orders, counts, certificates and tokens",
    TEST,
    async (context) => {
      context.skip(process.platform === "darwin", "127.0.0.1 is the only IPv4 loopback address");
      const directory = await storedData(recording);
      const call = await gatewayClient(directory, await moveToFreePorts(directory));
      const start = processStarter(directory);
      const eventually = (request: Parameters<typeof call>, body: object) =>
        vi.waitFor(async () => expect(await call(...request)).toMatchObject({ body }), WAIT);

      // The stored authority issues a certificate, because s2 is a new name. n2 starts with it below.
      const [issued] = await makeCertificates({
        cluster: "orders",
        directory: join(directory, "operator/certificates"),
        machines: { "127.0.43.2": ["n2", "g1", "s2"] },
      });
      expect(issued).toMatchObject({ isNew: true });

      // A majority needs the votes of n3, which missed three orders, and of n4, which replaced n1.
      start(3, "node", "n3");
      const n4 = start(4, "node", "n4");
      start(4, "service", "s1");
      start(2, "gateway", "g1");
      start(3, "streamer", "live");
      for (const [at, totalCents] of [100, 200, 300, 400, 500, 600].entries()) {
        await eventually(["read", "GET", `/orders/released-${at + 1}`], { totalCents });
      }
      await eventually(["read", "GET", "/live"], { orders: 6, revenueCents: 2_100 });

      const denied = await Promise.all([
        call("anonymous", "GET", "/orders/released-1"),
        call("anonymous", "GET", "/status"),
        call("read", "PUT", "/orders/released-7", ORDER),
        call("write", "PATCH", "/config", {}),
      ]);
      expect(denied.map(({ status }) => status)).toEqual([401, 401, 403, 403]);
      await eventually(["write", "PUT", "/orders/released-7", ORDER], { totalCents: 5_000 });

      // n4 stops first, so n2 must vote with its own data and cannot be repaired by the others.
      await cp(issued!.directory, join(directory, "machine-2/certificates"), { recursive: true });
      expect(await n4.interrupt()).toBe(0);
      start(2, "node", "n2");
      await eventually(["admin", "PUT", "/orders/released-8", ORDER], { totalCents: 5_000 });
      await eventually(["read", "GET", "/live"], { orders: 8, revenueCents: 12_100 });
      await eventually(["read", "GET", "/status"], {
        nodes: [{ id: "n2", state: "up" }, { id: "n3", state: "up" }, { id: "n4" }],
      });
    },
  );
});
