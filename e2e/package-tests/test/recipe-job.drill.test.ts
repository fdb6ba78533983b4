import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { run } from "../src/command.ts";
import { compileRecipe, jobSection, withJob } from "./recipe-project.ts";

const WAIT = { timeout: 60_000, interval: 200 };
const PAST = "2020-01-01T00:00:00Z";
const FUTURE = "9999-01-01T00:00:00Z";

async function start({ load }, options) {
  const instances = { bookings: 1, mailer: 0, analytics: 0 };
  const cluster = await (await load("cluster")).hotels.start({ port: 0, instances, ...options });
  onTestFinished(() => cluster.stop());
  const call = (method, path, body) =>
    expect
      .poll(async () => (await fetch(cluster.url + path, { method })).text(), WAIT)
      .toContain(body);
  const job = (room) =>
    cluster.queue.topic("reminders").jobs({ group: "mail" }).get(`reminder/${room}/ada/1`);
  return {
    cluster,
    call,
    job,
    book: (room) => call("PUT", `/book/${room}/ada`, '"booked"'),
    cancel: (room) => call("DELETE", `/book/${room}/ada`, '"cancelled"'),
    move: (room, at, body = "moved") => call("PUT", `/remind/${room}/ada?at=${at}`, body),
    becomes: (room, state) => expect.poll(async () => (await job(room))?.state, WAIT).toBe(state),
  };
}

it("the README's reminder follows its booking through crashes and a restore", async () => {
  using write = vi.spyOn(process.stderr, "write");
  using print = vi.spyOn(process.stdout, "write");
  const sent = (room) =>
    [...write.mock.calls, ...print.mock.calls].filter(([text]) =>
      String(text).includes(`sent reminder/${room}/`),
    );
  const recipe = compileRecipe({ from: withJob() });
  const path = (name) => join(recipe.project, name);
  const original = await start(compileRecipe(), { directory: path("data") });
  await original.book("ritz/101");
  await original.cluster.stop();

  const { cluster, call, job, book, cancel, move, becomes } = await start(recipe, {
    directory: path("data"),
  });
  await cancel("ritz/101"); // It never had a reminder.
  for (const [, method, url, body] of jobSection().matchAll(
    /curl -X (\w+) \S+:8080([^'\n]+)'?\n(.+)/g,
  )) {
    await call(method, url, body);
  }
  await expect.poll(() => sent("ritz/102"), WAIT).toHaveLength(1);
  await move("ritz/102", "2020-01-02T00:00:00Z");
  await expect.poll(() => sent("ritz/102"), WAIT).toHaveLength(2);
  for (const room of ["ritz/moved", "plaza/cancelled"]) {
    await book(room);
    await becomes(room, "delayed");
  }

  // These changes commit, and everything that knew of them crashes before the queue is told.
  const [relay] = cluster.instances.reminders;
  await relay.takeDown();
  await book("plaza/new");
  await move("ritz/moved", FUTURE);
  await cancel("plaza/cancelled");
  await move("plaza/cancelled", PAST, "404");
  const backup = [
    "app.mjs",
    "backup",
    "create",
    path("backup"),
    "--port",
    new URL(cluster.url).port,
    "--data",
    cluster.dataDirectory,
  ];
  const { exitCode, report } = await run(process.execPath, backup, {
    cwd: recipe.project,
    timeoutMs: WAIT.timeout,
  });
  expect(exitCode, report).toBe(0);
  for (const id of ["bookings-1", "n1", "n2", "n3"]) cluster.process(id).kill();
  await book("ritz/later");
  await relay.startAgain();
  await becomes("plaza/new", "delayed");
  await becomes("plaza/cancelled", undefined);
  expect((await job("ritz/moved")).dueAtMs).toBeGreaterThan(Date.parse("9998"));
  await cluster.stop();

  const restored = await start(recipe, {
    directory: path("restored"),
    restore: path("backup"),
    nodes: 1,
  });
  await restored.becomes("plaza/new", "delayed");
  await restored.move("ritz/moved", PAST);
  await expect.poll(() => sent("ritz/moved"), WAIT).toHaveLength(1);
  const jobs = restored.cluster.queue.topic("reminders").jobs({ group: "mail" });
  await expect.poll(() => jobs.counts(), WAIT).toMatchObject({ waiting: 0, delayed: 1 });
}, 300_000);
