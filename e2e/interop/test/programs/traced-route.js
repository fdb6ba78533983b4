// Adds a route with a lock, a write and a job to the recipe, for tracing.drill.test.ts.
import { connectMessageQueue } from "quorate/message-queue";

let queue;

function mailTopic({ nodes }) {
  queue ??= connectMessageQueue({ nodes: nodes.ids }, { transport: nodes.transport });
  return queue.topic("mail");
}

export function addRoute(api) {
  api.put("/guests/:guest", async (c) => {
    const { guest } = c.req.param();
    const write = () => c.env.stores.a.put(`guest/${guest}`, "secret-value");
    const written = await c.env.locks.mutex(`guest/${guest}`).run(write);
    const published = await mailTopic(c.env).publish({ value: guest });
    return c.json([written.kind, published.kind]);
  });
}

export async function welcomeGuests(context) {
  const topic = mailTopic(context);
  await queue.createTopic("mail", { groups: ["welcome"] });
  const worker = topic.work({ group: "welcome", signal: context.signal }, async ({ value }) => {
    await context.stores.b.put(`welcomed/${value}`, "yes");
  });
  await worker.done;
}
