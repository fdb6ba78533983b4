import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { adminHeaders } from "@quorate/test-kit/operator";
import { expect, it, onTestFinished } from "vitest";

const PROGRAM = fileURLToPath(new URL("hotel-program.ts", import.meta.url));
const POLL = { timeout: 60_000, interval: 100 };

/** Runs `up` until the test ends, and resolves when the cluster is ready. */
async function up(directory: string, nodeFlags: readonly string[]) {
  const args = [...nodeFlags, PROGRAM, "up", "--data", directory, "--port", "0"];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "pipe"] });
  const closed = once(child, "close");
  const stop = async () => {
    child.kill("SIGTERM");
    return (await closed)[0] as number | null;
  };
  onTestFinished(async () => void (await stop()));
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (text) => (output += text));
  await expect.poll(() => output, POLL).toContain("hotel is up at");
  const url = /is up at (\S+)\/ /.exec(output)?.[1];
  const headers = adminHeaders(directory);
  const get = async <T>(path: string) => (await (await fetch(url + path, { headers })).json()) as T;
  const book = async (room: string, guest: string) => {
    const json = { "content-type": "application/json" };
    const request = { method: "PUT", headers: json, body: JSON.stringify(guest) };
    return (await fetch(`${url}/rooms/${room}`, request)).status;
  };
  return { url, get, book, stop, output: () => output };
}

it(
  "a declared cluster survives a kill and a restart, shows exceptions, stops in order, and runs under --watch",
  { timeout: 180_000 },
  async () => {
    const directory = await mkdtemp(join(tmpdir(), "hotel-"));
    onTestFinished(() => rm(directory, { recursive: true, force: true }));
    const hotel = await up(directory, []);
    const statuses = await Promise.all(["ada", "bob"].map((guest) => hotel.book("1", guest)));
    expect(statuses.toSorted((a, b) => a - b)).toEqual([201, 409]);
    const winner = statuses[0] === 201 ? "ada" : "bob";
    expect(await hotel.get("/rooms/cleaned-by")).toBe("cleaner-1");

    type Status = { shards: { leader: string }[]; nodes: { id: string; pid: number }[] };
    const { shards, nodes } = await hotel.get<Status>("/status");
    process.kill(nodes.find(({ id }) => id === shards[0]?.leader)!.pid, "SIGKILL");
    await expect.poll(() => hotel.get("/rooms/1"), POLL).toBe(winner);
    await expect.poll(hotel.output, POLL).toContain("is down: its process ended by SIGKILL");

    expect((await fetch(`${hotel.url}/metrics`, { headers: adminHeaders(directory) })).status).toBe(
      200,
    );
    expect(await hotel.get("/health")).toMatchObject({ detail: "the payment provider is down" });
    expect((await fetch(`${hotel.url}/broken`)).status).toBe(500);
    await expect.poll(hotel.output, POLL).toContain("the minibar is empty");

    const status = () => hotel.get("/status");
    const areUp = (...ids: string[]) => ({
      backgroundProcesses: ids.map((id) => ({ id, state: "up" })),
    });
    await expect.poll(status, POLL).toMatchObject(areUp("cleaner-1", "porter-1", "kitchen-1"));
    // Long work finishes first, while the services and the other processes are still up.
    const stopped = hotel.stop();
    await expect.poll(hotel.output, POLL).toContain("the porter waits");
    expect(await status()).toMatchObject(areUp("cleaner-1", "kitchen-1"));
    expect(await hotel.book("last", "eve")).toBe(201);
    expect(await stopped).toBe(0);
    expect(hotel.output()).toMatch(
      /the job has ended.*the porter has left.*the kitchen has closed/s,
    );

    const restarted = await up(directory, ["--watch"]);
    await expect.poll(() => restarted.get("/rooms/1"), POLL).toBe(winner);
    await restarted.stop();
  },
);
