import { rm, writeFile } from "node:fs/promises";
import { basename, join } from "node:path";
import { freePorts } from "@quorate/cluster/internal";
import { generateToken } from "@quorate/cluster/nodes/internal";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import type { ClusterStatus } from "../src/index.ts";
import { BuiltCommand, type Child } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryDirectory, type TemporaryDirectory } from "./child.ts";

const SOON = { timeout: 100_000, interval: 300 };
const NODES = ["n1", "n2", "n3"];

describe("processes started from a cluster file", { timeout: 300_000 }, () => {
  const admin = generateToken("test", "admin");
  const quorate = new BuiltCommand(COMMAND);
  let directory: TemporaryDirectory;
  let file: string;

  beforeAll(async () => {
    directory = await temporaryDirectory();
    file = join(directory.path, "cluster.toml");
    const ports = await freePorts(5);
    const next = (): string => `"127.0.0.1:${ports.pop()}"`;
    const lines = [
      'cluster = "orders"',
      'certificates = "certificates"',
      'keys = "keys"',
      `nodes = { ${NODES.map((id) => `${id} = ${next()}`).join(", ")} }`,
      `services = { s1 = ${next()} }`,
      `gateways = { g1 = ${next()} }`,
      "[[tokens]]",
      'name = "test"',
      'role = "admin"',
      `sha256 = "${admin.known.sha256}"`,
    ];
    await writeFile(file, lines.join("\n"));
    vi.stubEnv("QUORATE_TOKEN", admin.token);
  });

  afterAll(async () => {
    vi.unstubAllEnvs();
    await quorate.killAll();
    await directory.remove();
  });

  const start = (kind: string, id: string): Child =>
    quorate.start(kind, "--config", file, "--id", id);
  const status = async (): Promise<ClusterStatus> => {
    const { stdout } = await quorate.run("status", "--json", "--config", file);
    return JSON.parse(stdout) as ClusterStatus;
  };
  const untilUp = (): Promise<void> =>
    vi.waitFor(async () => {
      const { leader, nodes } = await status();
      expect(leader).toBeDefined();
      expect(nodes.map(({ id, state }) => `${id} ${state}`)).toEqual(NODES.map((id) => `${id} up`));
    }, SOON);

  it("form a cluster over TLS, and automatically rebuild a node that lost its disk, encrypted", async () => {
    const key = await quorate.run("keys", "create", join(directory.path, "keys"));
    const made = await quorate.run("certs", "--config", file);
    expect([made.process.exitCode, made.stderr]).toEqual([0, ""]);
    const nodes = new Map(NODES.map((id) => [id, start("node", id)]));
    start("service", "s1");
    start("gateway", "g1");
    await untilUp();

    nodes.get("n2")!.process.kill("SIGKILL");
    await nodes.get("n2")!.ended();
    await rm(join(directory.path, "data/n2"), { recursive: true });
    const back = start("node", "n2");
    await vi.waitFor(() => expect(back.stdout).toContain("its data is gone"), SOON);
    await untilUp();

    await quorate.run("keys", "create", join(directory.path, "keys"));
    const rotation = await quorate.run("keys", "rotate", "--config", file);
    expect([rotation.stdout, rotation.stderr]).toEqual([
      expect.stringContaining(`need them:\n  ${basename(key.stdout)}`),
      "",
    ]);

    back.process.kill("SIGTERM");
    expect(await back.ended()).toBe(0);
    for (const line of back.stdout.trim().split("\n")) {
      expect(JSON.parse(line)).toMatchObject({ process: "n2", msg: expect.any(String) });
    }
    const stranger = await quorate.run("node", "--config", file, "--id", "n9");
    expect([stranger.process.exitCode, stranger.stderr]).toEqual([
      2,
      expect.stringContaining("[nodes] of the file has no n9; it has n1, n2, n3"),
    ]);
  });
});
