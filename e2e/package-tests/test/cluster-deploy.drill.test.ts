import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClusterApp } from "@quorate/cluster/app";
import { parseClusterFile } from "@quorate/cluster/nodes/internal";
import { ROOT } from "@quorate/packaging/workspace";
import { hasProgram } from "@quorate/servers";
import { afterAll, describe, expect, it } from "vitest";
import { run } from "../src/command.ts";

const PAGES = ["cluster-deploy.md", "cluster-docker.md"]
  .map((page) => readFileSync(join(ROOT, "docs/reference", page), "utf8"))
  .join("\n");
/** The first block of each language is a complete file. */
const FILES = new Map(
  Array.from(
    PAGES.matchAll(/```(\w+)\n(.*?)```/gs),
    ([, kind, text]) => [kind, text] as const,
  ).toReversed(),
);
const APP = new ClusterApp({
  name: "notes",
  program: import.meta.url,
  stores: ["notes"],
  services: { api: { fetch: () => new Response() } },
  processes: { reporter: { start: () => {} } },
});

const cwd = mkdtempSync(join(tmpdir(), "quorate-deploy-"));
afterAll(() => rmSync(cwd, { recursive: true }));
const options = { cwd, timeoutMs: 60_000 };

describe("the page about deploying a cluster", () => {
  it("has a file that describes three machines", () => {
    const token = `[[tokens]]\nname = "me"\nrole = "admin"\nsha256 = "${"0".repeat(64)}"`;
    const { places } = parseClusterFile(`${FILES.get("toml")}${token}`, "cluster.toml", APP.format);
    const hosts = Object.values(places).flatMap((each) => Object.values(each));
    expect(new Set(hosts.map(({ host }) => host)).size).toBe(3);
  });

  it("has a unit that systemd accepts without a warning", async ({ skip }) => {
    skip(!hasProgram("systemd-analyze"), "systemd-analyze is not installed");
    writeFileSync(join(cwd, "notes@.service"), FILES.get("ini"));
    const ran = await run("systemd-analyze", ["verify", join(cwd, "notes@node.service")], options);
    expect(ran.report).toMatch(/exit code 0\s*$/);
  });

  it("has a Compose file with a container for each kind of process", async ({ skip }) => {
    skip(!hasProgram("docker-compose"), "docker-compose is not installed");
    writeFileSync(join(cwd, "env"), "");
    writeFileSync(join(cwd, "compose.yaml"), FILES.get("yaml").replace("/etc/notes/env", "env"));
    const args = ["--project-name", "notes", "config", "--services"];
    const ran = await run("docker-compose", args, options);
    expect(ran.stdout.trim().split("\n").toSorted(), ran.report).toEqual(
      Object.keys(APP.commands).toSorted(),
    );
  });
});
