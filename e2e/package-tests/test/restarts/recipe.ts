import { spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { freePort } from "@quorate/servers";
import { expect, onTestFinished } from "vitest";
import { run } from "../../src/command.ts";
import { compileRecipe } from "../recipe-project.ts";

const WAIT = { timeout: 120_000, interval: 100 };
const CALL_INTERVAL_MS = 50;

/** Work that is in flight when its process stops, and then outlasts the default limit of `up`. */
const SLOW_WORK = `
let stopping;
async function workSlowly(id) {
  console.log("started " + id);
  await stopping;
  await new Promise((resolve) => setTimeout(resolve, 6_000));
}
const watch = (signal) => (stopping = new Promise((resolve) => (signal.onabort = resolve)));
`;

/** Makes some mails slow, and adds a worker with the limits of the page on jobs. */
const ADDITIONS: Record<string, readonly (readonly [after: string, added: string])[]> = {
  "mail.ts": [
    ['from "./routing.ts";', SLOW_WORK],
    ["signal }: Mailer) {", "watch(signal);"],
    ["guest }) => {", 'if (guest.startsWith("slow")) await workSlowly(guest);'],
  ],
  "api.ts": [
    [
      "}>();",
      `api.put("/job/:id", async (c) =>
        c.text((await c.env.queue.topic("jobs").publish({ value: c.req.param("id") })).kind));`,
    ],
  ],
  "cluster.ts": [
    ['from "./stores.ts";', SLOW_WORK],
    ["stores: STORES,", "queue: true,"],
    [
      "processes: {",
      `worker: { async start({ queue, signal }) {
        watch(signal);
        await queue.createTopic("jobs", { groups: ["all"] });
        const options = { group: "all" };
        queue.topic("jobs").work(options, async ({ value }) => {
          await workSlowly(value);
          console.log("done " + value);
        });
      } },`,
    ],
  ],
};

function edit(source: string, name: string): string {
  return (ADDITIONS[name] ?? []).reduce((text, [after, added]) => {
    expect(text).toContain(after);
    return text.replace(after, after + added);
  }, source);
}

/**
 * In each round, starts the recipe, restarts all its services and processes, and sends SIGTERM to
 * `up`. Guests book throughout, and both stops find a mail and a job in flight.
 */
export async function deployRecipe(rounds: number) {
  const { project: cwd } = compileRecipe({ edit });
  const port = String(await freePort());
  const faults = { failed: [] as string[], exits: [] as string[] };
  const accepted: string[] = [];
  let log = "";
  let resets = 0;
  const put = async (path: string) =>
    (await fetch(`http://127.0.0.1:${port}${path}`, { method: "PUT" })).text();
  const submit = async (id: string, path = `/book/hotel${accepted.length % 8}/${id}/${id}`) => {
    const response = await put(path);
    if (/booked|committed/.test(response)) accepted.push(id);
    else faults.failed.push(`${id}: ${response}`);
  };
  const startSlowWork = async (id: string) => {
    await Promise.all([submit(`slow-${id}`), submit(`job-${id}`, `/job/job-${id}`)]);
    await expect.poll(() => log, WAIT).toContain(`started slow-${id}\n`);
    await expect.poll(() => log, WAIT).toContain(`started job-${id}\n`);
  };
  const up = async () => {
    const from = log.length;
    const child = spawn(process.execPath, ["app.mjs", "up", "--port", port], { cwd });
    const closed = once(child, "close");
    onTestFinished(async () => void (child.kill("SIGTERM") && (await closed)));
    for (const pipe of [child.stdout, child.stderr]) pipe.on("data", (text) => (log += text));
    await expect.poll(() => log.slice(from), WAIT).toContain("is up at");
    return async () => {
      child.kill("SIGTERM");
      const [code] = await closed;
      if (code !== 0) faults.exits.push(`up: ${code}`);
    };
  };
  const restart = async (name: string) => {
    const args = ["app.mjs", "restart", name, "--port", port];
    const { exitCode, report } = await run(process.execPath, args, {
      cwd,
      timeoutMs: WAIT.timeout,
    });
    if (exitCode !== 0) faults.exits.push(report);
  };

  for (let round = 0; round < rounds; round++) {
    const stop = await up();
    let isStopping = false;
    const load = (async () => {
      for (let count = 0; ; count++) {
        try {
          await submit(`guest-${round}-${count}`);
        } catch (error) {
          // The gateway has closed its port. A call that was reset must not have booked a room,
          // which the comparison of the mails with `accepted` checks.
          const { code } = Object((error as Error).cause);
          if (isStopping && code === "ECONNRESET") resets++;
          else if (isStopping && code === "ECONNREFUSED") return;
          else faults.failed.push(`${isStopping ? "stop" : "restart"} ${round}: ${code}`);
          if (isStopping) return;
        }
        await sleep(CALL_INTERVAL_MS);
      }
    })();
    try {
      await startSlowWork(`restart-${round}`);
      await Promise.all(["bookings", "mailer", "analytics", "worker"].map(restart));
      await startSlowWork(`stop-${round}`);
    } finally {
      isStopping = true;
      await Promise.all([stop(), load]);
    }
  }

  const all = (pattern: RegExp) => Array.from(log.matchAll(pattern), ([, id]) => id!);
  const done = () => all(/(?:Dear|done) ([\w-]+)/g);
  const stop = await up();
  await expect.poll(() => new Set(done()), WAIT).toEqual(new Set(accepted));
  await stop();
  const repeated = [all(/started ([\w-]+)/g), done()].flatMap((ids) =>
    ids.filter((id, at) => ids.indexOf(id) !== at),
  );
  const warnings = log.match(/.*(did not stop|Warning|Error|exit code [1-9]).*/g) ?? [];
  return { done: accepted.length, resets, faults: { ...faults, repeated, warnings } };
}
