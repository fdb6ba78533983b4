import { freePort } from "@quorate/servers";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { bundleBoth, startProcess } from "./two-releases.ts";

const until = (check) => vi.waitFor(check, { timeout: 120_000, interval: 50 });
const upTo = (length, first = 0) => Array.from({ length }, (_, at) => first + at);
const ascending = (ids) => ids.toSorted((a, b) => a - b);

let scratch;
beforeAll(async () => {
  scratch = await bundleBoth("queue-process.mjs");
});
afterAll(() => rmSync(scratch, { recursive: true, force: true }));

/** Starts the nodes, and a client that has created the topic. */
async function deployment(version, names) {
  const root = mkdtempSync(join(scratch, "run-"));
  const events = join(root, "events");
  writeFileSync(events, "");
  const peers = {};
  for (const name of names) peers[name] = { host: "127.0.0.1", port: await freePort() };
  const start = (build, nodeId) =>
    startProcess(join(scratch, `${build}.mjs`), {
      nodeId,
      peers,
      events,
      directory: join(root, nodeId),
    });
  const nodes = await Promise.all(names.map((name) => start(version, name)));
  const client = await start(version, "client");
  await client.call("create");
  const recorded = (kind, worker?) =>
    readFileSync(events, "utf8")
      .split("\n")
      .slice(0, -1)
      .map((line) => JSON.parse(line))
      .filter((event) => event.kind === kind && (worker ?? event.worker) === event.worker);
  return {
    nodes,
    client,
    start,
    recorded,
    ids: (kind, worker?) => ascending(recorded(kind, worker).map(({ id }) => id)),
    publish: async (messages) => expect(await client.call("publish", messages)).toBe(true),
    drained: (left = 0) => until(async () => expect(await client.call("lag")).toBe(left)),
    startWorker: async (build, name, options) => {
      const worker = await start(build, name);
      await worker.call("work", options);
      return worker;
    },
  };
}

test(
  "a rolling deployment of three workers aborts and repeats no job, and none waits for a stopping one",
  { timeout: 240_000 },
  async () => {
    const { publish, ids, recorded, drained, startWorker } = await deployment("new", ["n1"]);
    const options = { concurrency: 4 };
    const stops: Promise<unknown>[] = [];
    const old = [];
    let published = 0;
    const add = (count, ms) => publish(upTo(count).map(() => ({ value: { id: published++, ms } })));
    for (const at of upTo(3)) {
      old.push(await startWorker("new", `old-${at}`, options));
      // Every slot of every old worker gets a long job, except for one slot of the last.
      await add(at < 2 ? 4 : 3, 30_000);
      await until(() => expect(ids("started")).toHaveLength(published));
    }
    const long = published;
    for (const at of upTo(3)) {
      await add(300, 10);
      await startWorker("new", `new-${at}`, options);
      stops.push(old[at].call("stop"));
      await add(300, 10);
      await until(() =>
        expect(ids("succeeded").filter((id) => id >= long)).toHaveLength(published - long),
      );
      // The short jobs have finished while the stopping workers are still running their long ones.
      expect(ids("succeeded")).not.toContain(long - 1);
      expect(ids("succeeded", `new-${at}`)).not.toEqual([]);
    }
    await Promise.all(stops);
    await drained();
    expect([ids("started"), ids("succeeded")]).toEqual([upTo(published), upTo(published)]);
    expect(recorded("warning")).toEqual([]);
  },
);

test(
  "kill -9 repeats only that worker's jobs, and a job that kills workers is dead-lettered alone",
  { timeout: 240_000 },
  async () => {
    const { client, publish, ids, drained, startWorker } = await deployment("new", ["n1"]);
    const options = { concurrency: 20, sessionTimeoutMs: 4_000, attempts: 3 };
    const killed = await startWorker("new", "killed", options);
    await publish(upTo(40).map((id) => ({ value: { id, ms: 8_000 } })));
    await until(() => expect(ids("started")).toHaveLength(20));
    const healthy = await startWorker("new", "healthy", options);
    await killed.stop();
    await drained();
    expect(ids("started")).toEqual(ascending([...upTo(40), ...ids("started", "killed")]));
    await healthy.call("stop");

    await publish(
      upTo(100, 40).map((id) => ({ value: { id, ms: id === 50 ? 10 : 200, crashes: id === 50 } })),
    );
    for (const crashes of upTo(4, 1)) {
      await startWorker("new", `victim-${crashes}`, options);
      await until(() => expect(ids("started").filter((id) => id === 50)).toHaveLength(crashes));
    }
    await startWorker("new", "survivor", options);
    await drained();
    expect(await client.call("deadLetters")).toEqual([50]);
    expect([...new Set(ids("succeeded"))]).toEqual(upTo(140).filter((id) => id !== 50));
  },
);

test(
  "waiting, delayed, retrying and dead jobs carry over a rolling upgrade from the previous release",
  { timeout: 240_000 },
  async () => {
    const names = ["n1", "n2", "n3"];
    const { nodes, client, start, publish, ids, drained, startWorker } = await deployment(
      "old",
      names,
    );
    const options = { concurrency: 5, attempts: 2, backoffMs: 100 };
    const oldWorker = await startWorker("old", "old", options);
    await publish([{ value: { id: 0, fails: 2 } }]);
    await until(async () => expect(await client.call("deadLetters")).toEqual([0]));
    await publish([{ value: { id: -1 }, delayMs: 86_400_000 }]);
    const newWorker = await startWorker("new", "new", options);
    let published = 1;
    const add = (fields = {}) =>
      publish(
        upTo(100).map(() => ({ value: { id: published }, jobId: `${published++}`, ...fields })),
      );
    for (const [at, name] of names.entries()) {
      await add();
      await nodes[at].call("stop");
      await nodes[at].stop();
      await add();
      nodes[at] = await start("new", name);
      await drained(1);
    }
    await add({ delayMs: 3_000 });
    await publish([{ value: { id: published++, fails: 1 } }]);
    await add();
    await oldWorker.call("stop");
    await add();
    await drained(1);
    expect(ids("succeeded")).toEqual(upTo(published - 1, 1));
    expect(ids("succeeded", "new").length).toBeGreaterThanOrEqual(100);
    expect(await newWorker.call("retry")).toMatchObject({ resolved: 1 });
    await until(() => expect(ids("started", "new").filter((id) => id === 0)).toHaveLength(2));
  },
);
