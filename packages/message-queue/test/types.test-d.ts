import { expectTypeOf } from "vitest";
import { z } from "zod";
import {
  type Codec,
  createMessageQueue,
  type StandardSchema,
  text,
  type Topic,
} from "../src/index.ts";
import type { KafkaOptions } from "../src/kafka/serve-kafka.ts";

const queue = await createMessageQueue();
const orders = queue.topic<{ dish: string }>("orders");

const outcome = await orders.publish({ value: { dish: "Ramen" }, jobId: "order-42" });
if (outcome.kind === "committed") expectTypeOf(outcome.offset).toEqualTypeOf<number>();
else expectTypeOf(outcome.kind).toEqualTypeOf<"rejected" | "unknown">();

orders.work({ group: "mail" }, ({ value, key }) => {
  expectTypeOf(value).toEqualTypeOf<{ dish: string }>();
  expectTypeOf(key).toEqualTypeOf<string | undefined>();
});
for await (const { value } of orders.deadLetters().list())
  expectTypeOf(value).toEqualTypeOf<{ dish: string } | undefined>();
for await (const { value } of queue.topic("untyped").read()) expectTypeOf(value).toBeUnknown();
for await (const { value } of queue.topic("lines", text()).read())
  expectTypeOf(value).toEqualTypeOf<string | null>();

const node = await createMessageQueue({ directory: "data", listen: "127.0.0.1:7001" });
expectTypeOf(node.address).toEqualTypeOf<string>();

// @ts-expect-error: only a node with listen has an address.
void queue.address;
// @ts-expect-error: only a committed message has an offset.
void outcome.offset;
// @ts-expect-error: a value has the type of its topic.
await orders.publish({ value: { dish: 7 } });
// @ts-expect-error: a delay belongs in the message.
await orders.publish({ value: { dish: "Ramen" } }, { delayMs: 1_000 });
// @ts-expect-error: a worker needs a group.
orders.work({}, () => {});
// @ts-expect-error: a port alone is not an address.
await createMessageQueue({ directory: "data", listen: 7_001 });

const parsed = queue.topic("parsed", z.object({ count: z.string().transform(Number) }));
expectTypeOf(parsed).toEqualTypeOf<Topic<{ count: number }, { count: string }>>();
await parsed.publish({ value: { count: "1" } });
parsed.work({ group: "g" }, ({ value }) => expectTypeOf(value).toEqualTypeOf<{ count: number }>());
// @ts-expect-error: publish takes the schema's input.
await parsed.publish({ value: { count: 1 } });
expectTypeOf(queue.topic("names", z.string())).toEqualTypeOf<Topic<string>>();

declare const both: Codec<number> & StandardSchema<string, boolean>;
expectTypeOf(queue.topic("both", both)).toEqualTypeOf<Topic<number>>();
expectTypeOf<Parameters<typeof queue.topic>[1]>().toEqualTypeOf<Codec<unknown> | undefined>();
expectTypeOf(orders).toExtend<Topic<unknown>>();
expectTypeOf(node.metrics().isLeader).toEqualTypeOf<number>();

expectTypeOf(orders.work({ group: "g" }, () => {}).metrics()).toBeObject();
// @ts-expect-error A port alone is not an address.
void ({ advertise: 9_092 } satisfies KafkaOptions);
