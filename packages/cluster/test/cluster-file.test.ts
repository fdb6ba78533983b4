import { describe, expect, it } from "vitest";
import { parseClusterFile } from "../src/nodes/machines/cluster-file.ts";

const FORMAT = {
  kinds: { nodes: "peers", counters: "nobody", gateways: "public" },
  required: ["nodes"],
  settings: { shards: { type: "integer", minimum: 1, maximum: 16, description: "1 to 16" } },
} as const;
const read = (content: string) => parseClusterFile(content, "/etc/quorate/cluster.toml", FORMAT);

function problems(content: string): string[] {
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

describe("a cluster file", () => {
  it("lists the address of each process and the role of each token", () => {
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
      stalled_seconds = 60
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
      alerts: { diskFreePercent: 5, stalledSeconds: 60 },
      settings: { shards: 3 },
    });
  });

  it("is rejected with every problem, its key and the expected value", () => {
    const found = problems(`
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
      'cluster must be a name of lowercase letters, digits and hyphens, not "Our Orders"',
      'log.level must be one of debug, info, warn, error, not "loud"',
      "nodes.N2 must have a name of lowercase letters, digits and hyphens",
      'nodes.n1 must be an address and a port, such as "10.0.0.1:7000", not "10.0.0.1"',
      "shards must be 1 to 16, not 30",
      expect.stringMatching(/^shrads is an unknown key; valid keys are cluster, .*shards/),
      "tokens[0].role is missing: it must be one of read, write, admin",
      "tokens[0].sha256 must be the hash of a token, in hexadecimal", // the value may be a secret
    ]);
    expect(() => read("cluster = ")).toThrow(/^\/etc\/quorate\/cluster.toml: Invalid TOML/);
  });

  it("requires certificates and tokens to listen beyond loopback", () => {
    const places = `
      nodes = { n1 = "127.0.0.1:7000" }
      gateways = { g1 = "localhost:8080" }`;
    expect(problems(`cluster = "demo"${places}`)).toEqual([]);
    const reachable = (key: string, what: string) =>
      `${key} can be reached from other machines: ${what} is missing`;
    expect(problems(`cluster = "demo"\nlisten = "0.0.0.0"${places}`)).toEqual([
      reachable("nodes.n1", "certificates"),
      reachable("gateways.g1", "certificates"),
      reachable("gateways.g1", "[[tokens]]"),
    ]);
  });

  it("requires unique process names and addresses", () => {
    const content = `
      cluster = "demo"
      nodes = { n1 = "127.0.0.1:7000", n2 = "127.0.0.1:7000" }
      counters = { n1 = "127.0.0.1" }`;
    expect(problems(content)).toEqual([
      "nodes.n2 has the same address as nodes.n1",
      "counters.n1 has the same name as nodes.n1",
    ]);
  });
});

describe("mistakes in a cluster file", () => {
  const nodes = '[nodes]\nn1 = "127.0.0.1:7000"\n';

  it.each([
    ["[counters]", 'keys = "keys"', "counters.keys"],
    ["[counters]", 'data = "/var/lib/quorate"', "counters.data"],
    ["[counters]", 'listen = "0.0.0.0"', "counters.listen"],
    ["", "shards = 3", "nodes.shards"],
    ["[log]", 'keys = "keys"', "log.keys"],
  ])("a top-level setting below a table is rejected: %s %s", (table, setting, key) => {
    expect(problems(`cluster = "demo"\n${nodes}${table}\n${setting}`)).toEqual([
      expect.stringMatching(`^${key} is inside a table.*move it above`),
    ]);
  });

  it("a process with an address may have the name of a setting", () => {
    expect(problems(`cluster = "demo"\n${nodes}[counters]\ndata = "127.0.0.1"`)).toEqual([]);
  });

  it.each(['data = "~/quorate"', 'keys = "$HOME/keys"'])("%s is not taken literally", (line) => {
    expect(problems(`cluster = "demo"\n${line}\n${nodes}`)).toEqual([
      expect.stringContaining("are not expanded"),
    ]);
  });

  it.each(["10.0.0.256", "10.0.0", "[fd00:::1]", "db..example"])("%s is not a host", (host) => {
    expect(problems(`cluster = "demo"\n${nodes}[counters]\nlive = "${host}"`)).toEqual([
      expect.stringContaining("counters.live must have a valid IP address or host name"),
    ]);
  });

  it("[route_roles] needs route names, and no write can have the read role", () => {
    const file = (entry: string) => `cluster = "demo"\n${nodes}[route_roles]\n${entry}`;
    expect(read(file('"GET /a" = "read"')).routeRoles).toEqual({ "GET /a": "read" });
    expect(problems(file('"PUT /a" = "read"\n"/a" = "admin"'))).toEqual([
      expect.stringContaining("route_roles./a must have a method and a path"),
      expect.stringContaining("route_roles.PUT /a must be one of write, admin"),
    ]);
  });

  it("[rate_limit] is optional, and needs a positive number of requests", () => {
    const file = (table: string) => `cluster = "demo"\n${nodes}${table}`;
    expect(read(file("")).rateLimit).toBeUndefined();
    const limit = file("[rate_limit]\nrequests = 5\nwindow_ms = 60000");
    expect(read(limit).rateLimit).toEqual({ requests: 5, windowMs: 60_000 });
    expect(problems(file("[rate_limit]\nrequests = 0"))).toHaveLength(1);
  });
});
