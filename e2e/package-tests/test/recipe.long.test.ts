import { readFileSync } from "node:fs";
import { join } from "node:path";
import { withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { run } from "../src/command.ts";
import { compileRecipe, MINIMAL, RECIPE } from "./recipe-project.ts";

const WAIT = { timeout: 60_000, interval: 200 };
const DAY_MS = 86_400_000;
const ada = (room) => ({ hotel: "ritz", room: String(room), guest: "ada" });

async function inMemory() {
  const { load } = compileRecipe();
  const { drainOutbox } = await load("outbox");
  const store = await startLocalKv({ keepRevisions: 10_000 });
  onTestFinished(() => store.stop());
  const kv = await store.client({ timeoutMs: WAIT.timeout });
  /** Resolves with the mails that one pass has sent. */
  const drain = async ({ client = kv, send = (_event) => {} } = {}) => {
    const mails = [];
    const record = async (event) => (send(event), mails.push(event));
    await drainOutbox(client, record, new AbortController().signal);
    return mails;
  };
  return { ...(await load("bookings")), kv, drain };
}

const sequences = (items, length) =>
  length === 0
    ? [[]]
    : sequences(items, length - 1).flatMap((start) => items.map((item) => [...start, item]));

it("any order of repeated bookings and cancellations gives one event and mail per change", async () => {
  const recipe = await inMemory();
  const calls = ["ada/1", "ada/2", "bob/1"].flatMap((who) => [`book/${who}`, `cancel/${who}`]);
  const changes: string[] = [];
  const check = async (sequence, room) => {
    const closed = new Set();
    let holder;
    for (const call of sequence) {
      const [verb, guest, id] = call.split("/");
      const who = `${room}/${guest}/${id}`;
      let expected;
      if (verb === "cancel") {
        if (holder === who) {
          holder = undefined;
          changes.push(`${who}/cancelled`);
        }
        closed.add(who);
        expected = changes.includes(`${who}/cancelled`) ? "cancelled" : "not-booked";
      } else if (closed.has(who)) expected = "already-cancelled";
      else {
        if (!holder) changes.push(`${who}/booked`);
        holder ??= who;
        expected = holder === who ? "booked" : "taken";
      }
      const result = await recipe[verb](recipe.kv, { ...ada(room), guest, id });
      expect(result, sequence.join(" ")).toBe(expected);
    }
  };
  // In batches, because a client limits its writes in flight.
  for (const [batch, first] of calls.entries()) {
    await Promise.all(
      sequences(calls, 3).map((rest, at) => check([first, ...rest], `${batch}-${at}`)),
    );
  }

  const names = (list) =>
    list.map(({ room, guest, id, type }) => `${room}/${guest}/${id}/${type}`).toSorted();
  const { kvs } = await recipe.kv.range(withPrefix("event/"));
  expect(kvs.filter(({ version }) => version > 1)).toEqual([]);
  expect(names(kvs.map(({ value }) => JSON.parse(Buffer.from(value))))).toEqual(changes.toSorted());
  expect(names(await recipe.drain())).toEqual(changes.toSorted());
  expect(await recipe.drain()).toEqual([]);
});

describe("the recipe's outbox", () => {
  it.each([10, 100_000])("takes two store calls for a mail after %i bookings", async (count) => {
    const { kv, book, drain } = await inMemory();
    const length = Math.min(count, 1_000);
    for (let first = 0; first < count; first += length) {
      await Promise.all(Array.from({ length }, (_, at) => book(kv, ada(first + at))));
      await kv.delete(withPrefix("outbox/")); // As if these mails had been sent.
    }
    expect(await kv.range(withPrefix("booking/"), { countOnly: true })).toMatchObject({ count });
    await book(kv, ada("new"));
    const calls = [];
    const get =
      (_, name) =>
      (...args) => (calls.push(name), kv[name](...args));
    expect(await drain({ client: new Proxy(kv, { get }) })).toMatchObject([ada("new")]);
    expect(calls).toEqual(["range", "transaction"]);
  });

  it.each(["{oops", "", "null"])("sets the value '%s' aside, and sends the rest", async (value) => {
    const { kv, book, drain } = await inMemory();
    const logged = vi.spyOn(console, "error").mockReturnValue();
    onTestFinished(() => logged.mockRestore());
    await kv.put("outbox/0/a", value);
    await book(kv, ada(1));
    expect(await drain()).toMatchObject([ada(1)]);
    expect((await kv.getStrings("outbox/")).size).toBe(0);
    expect(await kv.getString("undelivered/a")).toBe(value);
    expect(logged.mock.calls.join()).toContain("undelivered/a");
  });

  it("sends the other mails while one always fails, and retains that one", async () => {
    const { kv, book, drain } = await inMemory();
    const now = vi.spyOn(Date, "now");
    vi.spyOn(console, "error").mockReturnValue();
    onTestFinished(() => void vi.restoreAllMocks());
    let attempts = 0;
    const send = ({ room }) => {
      if (room === "0") throw new Error(`attempt ${++attempts} bounced`);
    };
    await book(kv, ada(0));
    for (let round = 1; round <= 8; round++) {
      now.mockReturnValue(Date.now() + 2 * DAY_MS);
      await book(kv, ada(round));
      expect(await drain({ send })).toMatchObject([ada(round)]);
      expect(await drain({ send })).toEqual([]);
      expect(attempts).toBe(Math.min(round, 6));
    }
    expect((await kv.getStrings("outbox/")).size).toBe(0);
    expect(await kv.get("undelivered/ritz/0/ada/1/booked")).toBeDefined();
  });
});

it("the project of init --minimal passes its test", async () => {
  const { project: cwd } = compileRecipe({ from: MINIMAL });
  const { exitCode, report } = await run(process.execPath, ["app.test.mjs"], {
    cwd,
    timeoutMs: 180_000,
  });
  expect(exitCode, report).toBe(0);
  expect(report).toContain("a new user is stored, and gets a welcome");
});

describe("a changed recipe", () => {
  it("without its teaching files starts on its data, and replicates it to a new node", async () => {
    const original = compileRecipe();
    const options = { directory: join(original.project, "data"), port: 0, nodes: 1 };
    {
      const { hotels } = await original.load("cluster");
      const instances = { bookings: 0, mailer: 0, analytics: 0 };
      await using cluster = await hotels.start({ ...options, instances });
      for (const [name, kv] of cluster.nodes.stores) {
        await expect.poll(async () => (await kv.put("owner", name)).kind, WAIT).toBe("committed");
      }
    }
    const plain = `import { defineCluster } from "quorate/cluster/app";
      const stores = ["a", "b", "users", "stats"];
      export const hotels = await defineCluster({ name: "hotels", program: import.meta.url, stores });`;
    const { hotels } = await compileRecipe({ edit: () => plain }).load("cluster");
    await using cluster = await hotels.start(options);
    await cluster.nodes.members.replace("n1");
    const owners = () =>
      Promise.all(
        ["a", "b", "users"].map((name) => cluster.nodes.stores.get(name).getString("owner")),
      );
    await expect.poll(owners, WAIT).toEqual(["a", "b", undefined]);
  });

  it.each(['["a", "b", "users"]', '["a"]', '["a", "c"]'])(
    "with the shards %s accepts neither the data directory nor a backup",
    async (shards) => {
      const { project, load } = compileRecipe();
      const directory = join(project, "data");
      await (await load("cluster")).hotels.openDataDirectory({ directory });
      const changed = compileRecipe({ edit: (source) => source.replace('["a", "b"]', shards) });
      const { hotels } = await changed.load("cluster");
      await expect(hotels.start({ directory, port: 0 })).rejects.toThrow("has the shards a,b, but");
      const { create, check, checkBackup } = (await changed.load("stores")).settings;
      const settings = create({}, { shards: ["a", "b", "stats"] });
      expect(() => check({ settings })).toThrow("has the shards a,b, but");
      expect(() => checkBackup({ shards: ["a", "b", "stats"] })).toThrow("has the shards a,b, but");
      expect(() => checkBackup({ shards: [...JSON.parse(shards), "stats"] })).not.toThrow();
    },
  );

  it("with its README's store of users still has every booking", async () => {
    const readme = readFileSync(join(RECIPE, "README.md"), "utf8");
    const [, before, after] = /```diff\n-(.+)\n\+(.+)\n/.exec(readme);
    const [, [, routes]] = readme.matchAll(/```ts fragment\n(.*?)```/gs);
    const edit = (source, name) =>
      name === "api.ts" ? source + routes : source.replace(before, after);
    const original = compileRecipe();
    const instances = { bookings: 1, mailer: 0, analytics: 0 };
    const options = { directory: join(original.project, "data"), port: 0, nodes: 1, instances };
    for (const [{ load }, guest, status] of [
      [original, "ada", 200],
      [compileRecipe({ edit }), "bob", 409],
    ] as const) {
      await using cluster = await (await load("cluster")).hotels.start(options);
      const body = '{"email":"ada@example.com"}';
      const request = { method: "PUT", headers: { "content-type": "application/json" }, body };
      const put = async (path) => (await fetch(cluster.url + path, request)).status;
      for (let hotel = 0; hotel < 12; hotel++) {
        await expect.poll(() => put(`/book/hotel${hotel}/101/${guest}`), WAIT).toBe(status);
      }
      await expect.poll(() => put("/users/ada"), WAIT).toBe(guest === "ada" ? 404 : 200);
    }
  });
});
