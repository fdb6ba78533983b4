import { readdir, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { flagsFor } from "@quorate/test-kit/operator";
import { describe, expect, it, vi } from "vitest";
import type { Child } from "@quorate/test-kit/built-command";
import { commandInDirectory } from "./command-in-directory.ts";
import { flipBit } from "./flip-bit.ts";
import { statusOf } from "./gateway-calls.ts";

const TIMEOUT_MS = 400_000;
const SOON = { timeout: 100_000, interval: 300 };
const SMALL = ["--no-live", "--services", "1", "--dispatchers", "0"];
const SECRET = "the soup that nobody knows";
const ORDERS_AFTER = 100;
/** An offset in the first frame of an encrypted file, after its header of 8,192 bytes. */
const IN_FIRST_FRAME = 8_296;

describe("a cluster whose files are encrypted", { timeout: TIMEOUT_MS }, () => {
  const quorate = commandInDirectory("--no-workload");

  const data = (): string => quorate.path("data");
  const keys = (): string => quorate.path("keys");
  const up = (...options: readonly string[]) => quorate.up("--data", data(), ...options);
  const createKey = async (): Promise<string> =>
    (await quorate.run("keys", "create", keys())).stdout.trim();

  async function filesWithSecret(): Promise<string[]> {
    const entries = await readdir(data(), { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile());
    const found: string[] = [];
    for (const { parentPath, name } of files) {
      // A file may be deleted while the cluster runs.
      const bytes = await readFile(join(parentPath, name)).catch(() => Buffer.alloc(0));
      if (bytes.includes(SECRET)) found.push(join(parentPath, name));
    }
    return found;
  }

  /** Kills all processes at the same time, without a clean shutdown. */
  async function killAll(cluster: Child, url: string): Promise<void> {
    const { nodes, services } = await statusOf(url);
    cluster.process.kill("SIGKILL");
    for (const { pid } of [...nodes, ...services]) {
      try {
        process.kill(pid!, "SIGKILL");
      } catch {
        // The process has already exited.
      }
    }
    await cluster.ended();
  }

  it("stores no order or cart in plaintext, and has all of them after kill -9", async () => {
    await createKey();
    const first = up("--keys", keys());
    const url = await first.url();
    const order = await place(url);
    await vi.waitFor(async () => {
      const { live } = await statusOf(url);
      expect(live).toMatchObject({ ordersBehind: 0, checkpoint: expect.anything() });
    }, SOON);
    const cart = `${url}/carts/ada/items/${encodeURIComponent(SECRET)}`;
    const headers = { "content-type": "application/json" };
    const body = JSON.stringify({ quantity: 1, priceCents: 1_320 });
    expect((await fetch(cart, { method: "PUT", headers, body })).status).toBe(200);
    expect(await readdir(data())).toContain("live");
    expect(await filesWithSecret()).toEqual([]);
    await killAll(first, url);
    expect(await filesWithSecret()).toEqual([]);

    const again = await up("--keys", keys()).url();
    expect(await (await fetch(`${again}/orders/${order}`)).json()).toMatchObject({ id: order });
    const { items } = (await (await fetch(`${again}/carts/ada`)).json()) as { items: unknown };
    expect(items).toEqual([{ dish: SECRET, quantity: 1, priceCents: 1_320 }]);
    await vi.waitFor(async () => {
      expect((await statusOf(again)).live).toMatchObject({ state: "up", ordersBehind: 0 });
    }, SOON);
  });

  it("encrypts existing files, rotates its key under load and a node kill, and then works without the old key", async () => {
    const plain = up(...SMALL);
    const before = await place(await plain.url());
    await plain.interrupt();
    expect(await filesWithSecret()).not.toEqual([]);

    const old = await createKey();
    const encrypted = up("--keys", keys(), ...SMALL);
    const url = await encrypted.url();
    expect(await filesWithSecret()).toEqual([]);

    const placed = [before];
    const ending = new AbortController();
    const placing = (async () => {
      while (!ending.signal.aborted) placed.push(await place(url));
    })();
    const more = async (): Promise<void> => {
      const enough = placed.length + ORDERS_AFTER;
      await vi.waitFor(() => expect(placed.length).toBeGreaterThan(enough), SOON);
    };
    await more();
    await createKey();
    const at = flagsFor(url);
    const interrupted = quorate.run("keys", "rotate", ...at);
    process.kill((await statusOf(url)).nodes[1]!.pid!, "SIGKILL");
    const { stdout, stderr, process: first } = await interrupted;
    // The node may have died before or after the request. Delete the old key only when it is reported unused.
    if (first.exitCode !== 0) {
      expect(stderr).toMatch(/n2 was not rotated: .*; keep all keys, and repeat this command/);
      expect(stdout).not.toContain("may be removed");
    }
    await vi.waitFor(async () => {
      const rotation = await quorate.run("keys", "rotate", ...at, "--json");
      expect([rotation.process.exitCode, JSON.parse(rotation.stdout).unneeded]).toEqual([
        0,
        [old.split("/").at(-1)!.replace(".pem", "")],
      ]);
    }, SOON);
    await more();
    ending.abort();
    await placing;
    await rm(old);
    await killAll(encrypted, url);

    const last = up("--keys", keys(), ...SMALL);
    const urlNow = await last.url();
    expect((await statusOf(urlNow)).nodes.map(({ state }) => state)).toEqual(["up", "up", "up"]);
    const lost: string[] = [];
    for (const id of placed) if (!(await fetch(`${urlNow}/orders/${id}`)).ok) lost.push(id);
    expect(lost).toEqual([]);
    expect(await filesWithSecret()).toEqual([]);
    await last.interrupt();
  });

  it("names a corrupt file, and repairs the node", async () => {
    await createKey();
    const first = up("--keys", keys(), "--consensus", "paxos", ...SMALL);
    await place(await first.url());
    await first.interrupt();
    const damaged = join(data(), "n1", "shard-1", "log", "0000000000000001.wal");
    await flipBit(damaged, IN_FIRST_FRAME);

    const url = await up("--keys", keys(), ...SMALL).url();
    const [n1] = (await statusOf(url)).nodes;
    expect(n1!.damages).toMatchObject([{ part: "shard-1", file: damaged }]);
    const at = flagsFor(url);
    await vi.waitFor(async () => {
      const { stdout } = await quorate.run("nodes", "repair", "n1", ...at);
      expect(stdout).toContain("n1 has rejoined the cluster");
    }, SOON);
    // The quarantined files are accounted for too.
    await createKey();
    const { stdout, stderr } = await quorate.run("keys", "rotate", ...at);
    expect([stdout, stderr]).toEqual([expect.stringContaining("may be removed"), ""]);
    expect(await filesWithSecret()).toEqual([]);
  });

  it("reports a missing or wrong key, and changes no file", async () => {
    const key = await createKey();
    const first = up("--keys", keys(), ...SMALL);
    const order = await place(await first.url());
    await first.interrupt();

    const without = up(...SMALL);
    expect([await without.ended(), without.stderr]).toEqual([
      2,
      expect.stringMatching(/n\d.* is encrypted, and the node was started without keys/),
    ]);
    await rename(key, `${key}.aside`);
    const none = up("--keys", keys(), ...SMALL);
    expect([await none.ended(), none.stderr]).toEqual([
      2,
      `quorate: cannot read the encryption keys: ${keys()} has no key in it\n`,
    ]);
    const other = await createKey();
    const missing = up("--keys", keys(), ...SMALL);
    const name = key.split("/").at(-1)!.replace(".pem", "");
    expect([await missing.ended(), missing.stderr]).toEqual([
      2,
      expect.stringContaining(`cannot be decrypted: key "${name}" not found`),
    ]);
    await rename(other, key);
    const wrong = up("--keys", keys(), ...SMALL);
    expect([await wrong.ended(), wrong.stderr]).toEqual([
      2,
      expect.stringContaining(`encrypted with a different key named "${name}"`),
    ]);

    await rename(`${key}.aside`, key);
    const url = await up("--keys", keys(), ...SMALL).url();
    expect((await fetch(`${url}/orders/${order}`)).status).toBe(200);
  });
});

/** Places an order, and resolves with its ID if it was acknowledged. */
async function place(url: string): Promise<string> {
  for (;;) {
    const answer = await fetch(`${url}/orders`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({
        merchantId: "ramen-ya",
        customerId: "ada",
        district: "Altona",
        delivery: true,
        items: [{ dish: SECRET, quantity: 1, priceCents: 1_320 }],
      }),
    });
    if (answer.status === 201) return ((await answer.json()) as { id: string }).id;
    await answer.body?.cancel();
  }
}
