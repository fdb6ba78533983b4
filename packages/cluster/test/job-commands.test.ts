import { QueueError } from "@quorate/message-queue";
import { expect, it, vi } from "vitest";
import { guard } from "../src/gateway/administration/guard.ts";
import { Access, generateToken } from "../src/nodes/machines/access.ts";
import { gatewayWithQueue } from "./dead-jobs.ts";
import { commandLine } from "./job-command-line.ts";

const LIST = "/_cluster/jobs/dead?topic=mail";

it("dead letters are found in any topic, and each is retried or discarded once", async () => {
  const { topic, fail, run, list } = await commandLine();
  expect((await run("list", "mail")).out).toBe("no dead letters in mail.dead\n");
  await fail(["a"]);
  await fail(["b", "c", "d"], { deadLetters: "failed-jobs" });
  const { letters, ...rest } = await list();
  expect(rest).toEqual({ hasMore: false, searched: ["mail.dead", "failed-jobs"] });
  expect(letters.map(({ value }) => value)).toEqual(['"a"', '"b"', '"c"', '"d"']);
  expect((await list("--dead-letters", "failed-jobs")).letters).toEqual(letters.slice(1));
  const [a, b, c] = letters.map(({ id }) => id);

  expect(await run("retry", "mail", a, b)).toEqual({ out: "2 retried\n", error: "" });
  expect(await run("discard", "mail", b, c, "--json")).toEqual({
    out: `{"resolved":1,"skipped":["${b}"]}\n`,
    error: expect.stringContaining(`not found or already resolved: ${b}`),
  });
  expect((await run("retry", "mail", "--all", "--to-group", "snd")).error).toContain(
    "would not run",
  );
  expect((await run("retry", "mail", "--all", "--group", "send", "--to-group", "send")).out).toBe(
    "1 retried\n",
  );
  expect((await list()).letters).toEqual([]);
  const ran = [];
  topic.work({ group: "send", concurrency: 1 }, ({ value }) => ran.push(value));
  await expect.poll(() => ran).toEqual(["a", "b", "d"]);
});

it("a job's contents cannot control the terminal", async () => {
  const { fail, run, list } = await commandLine();
  const value = "\u001b[2J\u009b2J\u202e\r\nforged";
  await fail([value]);
  for (const flags of [[], ["--json"]]) {
    const { out } = await run("list", "mail", ...flags);
    expect(out).toContain("\\u001b[2J\\u009b2J\\u202e");
    expect(out).not.toMatch(/[^\P{Cc}\n]|\u202e|\nforged/u);
  }
  expect(JSON.parse((await list()).letters[0].value)).toBe(value);
});

it.each([
  ["list mial", 'the topic "mial" does not exist'],
  ["list a/b", "a/b"],
  ["list mail --group snd", 'the group "snd" does not exist'],
  ["list mail --limit 10001", "limit must be 10000 or less"],
  ["retry mail --all --dead-letters faild", 'the topic "faild" does not exist'],
  ["retry mail", "give either IDs"],
  ["discard mail 0-0-00000000 --all", "give either IDs"],
  ["discard mail all", "a dead letter's ID looks like"],
])("`jobs dead %s` fails with its cause", async (line, message) => {
  const { run } = await commandLine();
  expect((await run(...line.split(" "))).error).toContain(message);
});

it("a cluster without a queue says so", async () => {
  const { nodes, run } = await commandLine();
  const report = { otherParts: [{ name: "coordination" }] };
  nodes.status = async () => ({ nodes: [{ id: "n1", state: "up", report }] });
  expect((await run("list", "mail")).error).toContain("this cluster has no queue");
});

it("before the letters are counted, --all does not pass over a named topic in silence", async () => {
  const { nodes, fail, run } = await commandLine();
  await fail(["a"], { deadLetters: "failed-jobs" });
  const report = { otherParts: [{ name: "queue" }] };
  nodes.status = async () => ({ nodes: [{ id: "n1", state: "up", report }] });
  expect((await run("retry", "mail", "--all")).error).toContain("has not counted its dead letters");
  const { out } = await run("retry", "mail", "--all", "--dead-letters", "failed-jobs");
  expect(out).toBe("1 retried\n");
});

it("a retry that times out has an unknown outcome", async () => {
  const { topic, fail, run } = await commandLine();
  await fail(["a"]);
  using retry = vi
    .spyOn(Object.getPrototypeOf(topic.deadLetters()), "retry")
    .mockRejectedValue(new QueueError("unknown", "the queue did not respond in time"));
  expect((await run("retry", "mail", "--all")).error).toContain("the outcome is unknown");
  expect(retry).toHaveBeenCalledOnce();
});

it("the job routes need the admin role, and an application's own /jobs routes do not", async () => {
  const [admin, writer] = [generateToken("ada", "admin"), generateToken("bob", "write")];
  const { gateway } = await gatewayWithQueue((server) => {
    guard(server, new Access([admin.known, writer.known]));
    server.get("/jobs/dead", () => ({}));
  });
  const statusOf = async (url: string, { token }: typeof admin, payload?: object) => {
    const headers = { authorization: `Bearer ${token}` };
    const method = payload ? "POST" : "GET";
    return (await gateway.inject({ method, url, headers, payload })).statusCode;
  };
  expect(await statusOf("/jobs/dead", writer)).toBe(200);
  expect([await statusOf(LIST, writer), await statusOf(LIST, admin)]).toEqual([403, 200]);
  for (const action of ["retry", "discard"]) {
    const url = `/_cluster/jobs/dead/${action}`;
    expect(await statusOf(url, writer, { topic: "mail", ids: "all" })).toBe(403);
    expect(await statusOf(url, admin, { topic: "mail", ids: "all" })).toBe(200);
    for (const ids of [undefined, null, 1, [1], ""])
      expect(await statusOf(url, admin, { topic: "mail", ids })).toBe(400);
  }
});
