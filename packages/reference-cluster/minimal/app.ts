// One store, one route and one job. Every process loads this file, and runs only its own part.
import { Hono } from "hono";
import { committed, defineCluster, errorResponse } from "quorate/cluster/app";
import type { ProcessContext, WithQueue } from "quorate/cluster/app";

interface Context extends ProcessContext<"users">, WithQueue {}

const api = new Hono<{ Bindings: Context }>();
api.onError((error, c) => errorResponse(error, c.req.raw)); // An outage gives 503 or 504.

// Both writes are safe to repeat, so a client retries until it gets 200.
api.put("/users/:name{[a-z]{1,64}}", async (c) => {
  const name = c.req.param("name");
  committed(await c.env.stores.users.put(name, "signed up"));
  committed(await c.env.queue.topic("welcome").publish({ value: name, jobId: name }));
  return c.json({ name });
});

async function createTopic({ queue }: Context) {
  await queue.createTopic("welcome", { groups: ["mail"], retention: { ageMs: 86_400_000 } });
}

async function sendWelcomes(context: Context) {
  await createTopic(context);
  // A job that throws is retried, and a crash can repeat one.
  const worker = context.queue.topic<string>("welcome").work({ group: "mail" }, async (job) => {
    console.log(`Welcome, ${job.value}!`); // Call your mail server here.
    committed(await context.stores.users.put(`${job.value}/welcome`, "sent"));
  });
  worker.done.catch(context.fail);
}

export const app = await defineCluster({
  name: "app",
  program: import.meta.url,
  stores: ["users"],
  queue: true,
  services: { api: { start: createTopic, fetch: api.fetch } },
  processes: { mailer: { start: sendWelcomes } },
});
if (import.meta.main) await app.run(); // The command line. `node app.ts --help` lists its commands.
