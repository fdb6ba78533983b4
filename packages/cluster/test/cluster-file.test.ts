import { describe, expect, it } from "vitest";
import { parseClusterFile } from "../src/nodes/machines/cluster-file.ts";

const FORMAT = {
  kinds: { nodes: "peers", counters: "nobody", gateways: "public" },
  required: ["nodes"],
  settings: { shards: { type: "integer", minimum: 1, maximum: 16, description: "1 to 16" } },
} as const;
const read = (content: string) => parseClusterFile(content, "/etc/quorate/cluster.toml", FORMAT);

function faults(content: string): string[] {
  try {
    read(content);
    return [];
  } catch (error) {
    expect(error).toMatchObject({ name: "ClusterError", code: "invalid-option" });
    return (error as Error).message
      .split("\n")
      .slice(1)
      .map((line) => line.trim());
  }
}

describe("the file of a cluster", () => {
  it("says where each process is, and who may do what", () => {
    const sha256 = "a".repeat(64);
    const file = read(`
      cluster = "orders"
      certificates = "certificates"
      data = "/var/lib/quorate"
      keys = "/run/keys"
      shards = 3
      nodes = { n1 = "10.0.0.1:7000", n2 = "[fd00::2]:7000" }
      counters = { live = "ada.example" }
      gateways = { g1 = "10.0.0.1:443" }
      [[tokens]]
      name = "shop"
      role = "write"
      sha256 = "${sha256}"
      [alerts]
      disk_free_percent = 5
    `);
    expect(file).toEqual({
      cluster: "orders",
      data: "/var/lib/quorate",
      certificates: "/etc/quorate/certificates",
      keys: "/run/keys",
      places: {
        nodes: { n1: { host: "10.0.0.1", port: 7_000 }, n2: { host: "fd00::2", port: 7_000 } },
        counters: { live: { host: "ada.example", port: 0 } },
        gateways: { g1: { host: "10.0.0.1", port: 443 } },
      },
      tokens: [{ name: "shop", role: "write", sha256 }],
      logLevel: "info",
      alerts: { diskFreePercent: 5 },
      settings: { shards: 3 },
    });
  });

  it("is refused with every fault, its key and what is right", () => {
    const found = faults(`
      cluster = "Our Orders"
      shrads = 3
      shards = 30
      nodes = { n1 = "10.0.0.1", N2 = "10.0.0.2:7000" }
      [log]
      level = "loud"
      [[tokens]]
      name = "shop"
      sha256 = "hunter2"
    `);
    expect(found.toSorted()).toEqual([
      'cluster must be a name of small letters, digits and hyphens, not "Our Orders"',
      'log.level must be one of debug, info, warn, error, not "loud"',
      "nodes.N2 must have a name of small letters, digits and hyphens",
      'nodes.n1 must be an address and a port, such as "10.0.0.1:7000", not "10.0.0.1"',
      "shards must be 1 to 16, not 30",
      expect.stringMatching(/^shrads is not known; there is cluster, .*shards/),
      "tokens[0].role is missing: it must be one of read, write, admin",
      "tokens[0].sha256 must be the hash of a token, in hexadecimal", // and no word of what it is
    ]);
    expect(() => read("cluster = ")).toThrow(/^\/etc\/quorate\/cluster.toml: Invalid TOML/);
  });

  it("lets nothing listen beyond loopback without certificates and tokens", () => {
    const places = `
      nodes = { n1 = "127.0.0.1:7000" }
      gateways = { g1 = "localhost:8080" }`;
    expect(faults(`cluster = "demo"${places}`)).toEqual([]);
    const reachable = (key: string, what: string) =>
      `${key} can be reached from other machines: ${what} is missing`;
    expect(faults(`cluster = "demo"\nlisten = "0.0.0.0"${places}`)).toEqual([
      reachable("nodes.n1", "certificates"),
      reachable("gateways.g1", "certificates"),
      reachable("gateways.g1", "[[tokens]]"),
    ]);
  });

  it("gives each process a name and an address of its own", () => {
    const content = `
      cluster = "demo"
      nodes = { n1 = "127.0.0.1:7000", n2 = "127.0.0.1:7000" }
      counters = { n1 = "127.0.0.1" }`;
    expect(faults(content)).toEqual([
      "nodes.n2 has the address of nodes.n1",
      "counters.n1 has the name of nodes.n1",
    ]);
  });
});
