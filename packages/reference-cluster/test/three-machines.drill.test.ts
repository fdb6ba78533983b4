import { cp, mkdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { generateToken } from "@quorate/cluster/nodes/internal";
import { makeCertificates } from "@quorate/cluster/machines";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { ClusterStatus } from "../src/index.ts";
import { BuiltCommand } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryDirectory, type TemporaryDirectory } from "./child.ts";
import { closeNetwork, Host, openNetwork } from "@quorate/servers/namespaces";

const TIMEOUT_MS = 400_000;
const SOON = { timeout: 100_000, interval: 300 };
const FAULT_ORDERS = 200;

describe("a cluster on three machines", { timeout: TIMEOUT_MS }, () => {
  const hosts = new Map<number, Host>();
  const admin = generateToken("test", "admin");
  const quorate = new BuiltCommand(COMMAND);
  let directory: TemporaryDirectory;
  let obstacle: string | undefined;

  beforeAll(async () => {
    obstacle = openNetwork();
    if (obstacle !== undefined) return;
    directory = await temporaryDirectory();
    for (const number of [1, 2, 3, 4, 5]) hosts.set(number, new Host(number));
    const at = (number: number, port: number) => `"${hosts.get(number)!.address}:${port}"`;
    const file = (nodes: readonly number[]) => `
      cluster = "orders"
      certificates = "certificates"
      nodes = { ${nodes.map((node) => `n${node} = ${at(node, 7_000)}`).join(", ")} }
      services = { ${nodes.map((node) => `s${node} = ${at(node, 7_001)}`).join(", ")} }
      gateways = { g1 = ${at(4, 8_443)} }
      [[tokens]]
      name = "test"
      role = "admin"
      sha256 = "${admin.known.sha256}"`;
    const names = (number: number) => [`n${number}`, `s${number}`, ...(number === 4 ? ["g1"] : [])];
    const machines = [...hosts].map(([number, { address }]) => [address, names(number)] as const);
    const made = await makeCertificates({
      cluster: "orders",
      directory: join(directory.path, "machines"),
      machines: Object.fromEntries(machines),
    });
    for (const [nth, number] of [...hosts.keys()].entries()) {
      const own = join(directory.path, String(number));
      await mkdir(own);
      await cp(made[nth]!.directory, join(own, "certificates"), { recursive: true });
      // Only the node that joins later has a file that lists it. The others keep their original file.
      await writeFile(join(own, "cluster.toml"), file(number === 5 ? [2, 3, 5] : [1, 2, 3]));
    }
  });

  afterAll(async () => {
    if (obstacle !== undefined) return;
    for (const host of hosts.values()) await host.remove();
    closeNetwork();
    await quorate.killAll();
    await directory.remove();
  });

  const directoryOf = (host: number): string => join(directory.path, String(host));

  function start(host: number, ...command: readonly string[]) {
    const config = ["--config", join(directoryOf(host), "cluster.toml")];
    const said: string[] = [];
    const child = hosts
      .get(host)!
      .run(quorate.command, [...command, ...config], { QUORATE_TOKEN: admin.token }, (text) =>
        said.push(text),
      );
    return { child, said };
  }

  /** Starts a machine's processes: a node and an order service. */
  function boot(host: number): void {
    start(host, "node");
    start(host, "service");
  }

  async function run(...command: readonly string[]): Promise<string> {
    const { child, said } = start(4, ...command);
    await new Promise((resolve) => child.once("close", resolve));
    return said.join("");
  }

  async function untilWhole(nodes: readonly string[]): Promise<void> {
    await vi.waitFor(async () => {
      const status = JSON.parse(await run("status", "--json")) as ClusterStatus;
      expect(status.leader).toBeDefined();
      expect(status.nodes.map(({ id, state }) => `${id} ${state}`)).toEqual(
        nodes.map((id) => `${id} up`),
      );
      const healthy = status.services.filter(({ state }) => state === "healthy");
      expect(healthy).toHaveLength(3);
    }, SOON);
  }

  it("loses and duplicates no order or cart while one loses its disk, one is cut off and one is replaced", async (context) => {
    context.skip(obstacle !== undefined, `there are no network namespaces: ${obstacle}`);
    for (const host of [1, 2, 3]) boot(host);
    const gateway = start(4, "gateway");
    await untilWhole(["n1", "n2", "n3"]);

    let placed = 0;
    let result: string | undefined;
    const env = {
      QUORATE_TOKEN: admin.token,
      NODE_EXTRA_CA_CERTS: join(directoryOf(4), "certificates/authority.crt"),
    };
    const url = `https://${hosts.get(4)!.address}:8443`;
    const caller = hosts
      .get(4)!
      .run(join(import.meta.dirname, "order-caller.ts"), [url], env, (text) => {
        placed = Number(/(\d+) placed\n$/.exec(text)?.[1] ?? placed);
        result ??= /^result (.*)$/m.exec(text)?.[1];
      });
    const more = async (): Promise<void> => {
      const before = placed;
      await vi.waitFor(() => expect(placed).toBeGreaterThan(before + FAULT_ORDERS), SOON);
    };
    await more();

    // It returns with an empty disk, and the others send it the data.
    await hosts.get(2)!.kill();
    await rm(join(directoryOf(2), "data"), { recursive: true });
    await more();
    boot(2);
    // n2 is up before it votes again. Until then, the cluster tolerates no further fault.
    await vi.waitFor(
      () => expect(gateway.said.join("")).toContain("was restored from the other nodes"),
      SOON,
    );
    await untilWhole(["n1", "n2", "n3"]);

    hosts.get(3)!.wire("down");
    await more();
    hosts.get(3)!.wire("up");
    await untilWhole(["n1", "n2", "n3"]);

    await hosts.get(1)!.kill();
    await rm(directoryOf(1), { recursive: true });
    boot(5);
    await cp(join(directoryOf(5), "cluster.toml"), join(directoryOf(4), "cluster.toml"));
    const replaced = "The cluster has 3 nodes, n2, n3, n5, and tolerates the loss of 1.";
    // On a busy machine, the change may be rejected while a node is slow to respond.
    await vi.waitFor(
      async () => expect(await run("nodes", "replace", "n1", "n5")).toContain(replaced),
      SOON,
    );
    await untilWhole(["n2", "n3", "n5"]);
    await more();

    caller.kill("SIGTERM");
    await new Promise((resolve) => caller.once("close", resolve));
    const { acknowledged, lost, doubled, cart } = JSON.parse(result!) as Record<string, unknown>;
    expect({ lost, doubled }).toEqual({ lost: [], doubled: [] });
    expect(cart).toEqual([{ dish: "Tea", quantity: 2, priceCents: 300 }]);
    expect(acknowledged).toBeGreaterThan(5 * FAULT_ORDERS);
    console.log(result);
  });
});
