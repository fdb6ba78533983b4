import { randomBytes } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { flagsFor } from "@quorate/test-kit/operator";
import { expect, it, onTestFinished, vi } from "vitest";
import { firstOrders } from "@quorate/food-ordering/load/internal";
import { BuiltCommand } from "@quorate/test-kit/built-command";
import { COMMAND, temporaryDirectory } from "./child.ts";

it(
  "retains encrypted photos, rankings and user files while a node is replaced",
  { timeout: 600_000 },
  async () => {
    const quorate = new BuiltCommand(COMMAND);
    const directory = await temporaryDirectory();
    onTestFinished(() => quorate.killAll().then(() => directory.remove()));
    const local = (name) => join(directory.path, name);
    await quorate.run("keys", "create", local("keys"));
    const few = ["--no-workload", "--no-live", "--services", "1", "--dispatchers", "0"];
    const cluster = quorate.start(
      "up",
      ...few,
      "--port",
      "0",
      "--data",
      local("data"),
      "--keys",
      local("keys"),
    );
    const url = await cluster.url();
    const run = (...args) => quorate.run(...args, ...flagsFor(url));
    const put = (path, body) =>
      fetch(url + path, { method: "PUT", body, headers: { "content-type": "application/json" } });
    const health = async () => JSON.parse((await run("fs", "health", "--json")).stdout);
    await vi.waitFor(async () => expect((await health()).nodes).toHaveLength(3), 60_000);

    const photo = Buffer.concat([Buffer.from("ffd8ff", "hex"), randomBytes(12_000_000)]);
    expect((await put("/orders/1/review/photo", "early")).status).toBe(404);
    await put("/orders/1", JSON.stringify(firstOrders("files", 1)[0]));
    await put("/orders/1/review", JSON.stringify({ stars: 5, text: "" }));
    expect((await put("/orders/1/review/photo", photo)).status).toBe(204);
    await run("rank");
    await writeFile(local("menu & more.txt"), "Ramen");
    await run("fs", "put", local("menu & more.txt"), "/menus/");
    expect((await run("fs", "put", local("menu & more.txt"), "/menus/")).stderr).toContain(
      "already exists",
    );

    expect((await run("nodes", "replace", "n1")).process.exitCode).toBe(0);
    expect(await health()).toMatchObject({
      blocks: 1,
      missing: 0,
      nodes: [{ name: "n2" }, { name: "n3" }, { name: "n4" }],
    });
    const shown = await fetch(`${url}/orders/1/review/photo`);
    expect([
      shown.headers.get("content-type"),
      photo.equals(Buffer.from(await shown.arrayBuffer())),
    ]).toEqual(["image/jpeg", true]);
    await run("fs", "get", "/photos/1", directory.path);
    expect(photo.equals(await readFile(local("1")))).toBe(true);
    expect(
      JSON.parse((await run("fs", "get", "/rankings/latest.jsonl", "-")).stdout),
    ).toMatchObject({ reviews: 1 });
    expect((await run("fs", "ls", "/menus")).stdout).toMatch(/^ +5 .* menu & more.txt\n$/);
    await run("fs", "rm", "-r", "/menus");
    expect((await run("fs", "ls", "/menus")).stderr).toContain("/menus does not exist");
    await cluster.interrupt();
  },
);
