import { expect, test } from "vitest";
import { z } from "zod";
import { text } from "../src/index.ts";
import { started, valuesOf } from "./fixtures.ts";

async function topicWith(schema) {
  const queue = await started();
  await queue.createTopic("t");
  const stored = () => valuesOf(queue.topic("t", text()).read());
  return { queue, topic: queue.topic("t", schema), stored };
}

const standard = (validate) => ({ "~standard": { version: 1, vendor: "test", validate } });

test("a schema's input is stored as JSON, and readers get it transformed once", async () => {
  const { topic, stored } = await topicWith(z.object({ n: z.number().transform((n) => n * 2) }));
  await topic.publish({ value: { n: 1 } });
  expect(await stored()).toEqual(['{"n":1}']);
  expect(await valuesOf(topic.read())).toEqual([{ n: 2 }]);
});

test.each([
  ["a wrong field", z.object({ a: z.array(z.string()) }), { a: ["x", 1] }, "value.a[1]: "],
  ["a value that JSON changes", z.object({ at: z.date() }), { at: new Date() }, "value.at: "],
  ["an asynchronous schema", z.string().refine(async () => true), "x", "returned a promise"],
  ["a transform that throws", z.string().transform((s) => JSON.parse(s)), "x", "threw"],
  [
    "a schema that is a function, with objects in its paths",
    Object.assign(
      () => {},
      standard(() => ({ issues: [{ message: "no", path: [{ key: "a" }, { key: 0 }] }] })),
    ),
    1,
    "value.a[0]: no",
  ],
])("publish names the cause and stores nothing for %s", async (_, schema, value, message) => {
  const { topic, stored } = await topicWith(schema);
  await expect(topic.publish({ value })).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringContaining(message),
  });
  expect(await stored()).toEqual([]);
});

test("a stored message that does not match is undecodable, and never reaches a handler", async () => {
  const { queue, topic } = await topicWith(z.object({ n: z.number() }));
  await queue.topic("t").publish({ value: { n: "one" } });
  await expect(valuesOf(topic.read())).rejects.toMatchObject({ code: "undecodable" });
  await new Promise((onWarning) => topic.work({ group: "g", attempts: 1, onWarning }, () => {}));
  const letters = [];
  for await (const letter of topic.deadLetters().list()) letters.push(letter);
  expect(letters).toMatchObject([{ decodeError: expect.stringContaining("value.n: ") }]);
});

const zodCodec = z.codec(z.instanceof(Uint8Array), z.string(), {
  decode: (bytes) => Buffer.from(bytes).toString(),
  encode: (value) => Buffer.from(value),
});

test.each([
  ["a Zod codec of bytes", zodCodec],
  ["a nullable one", zodCodec.nullable()],
  ["a Zod schema with other methods", Object.assign(z.string(), text())],
  ["another library's object", { ...standard((value) => ({ value })), ...text() }],
])("an object that is both a codec and a schema is a codec: %s", async (_, codec) => {
  const { topic, stored } = await topicWith(codec);
  await topic.publish({ value: "x" });
  expect([await stored(), await valuesOf(topic.read())]).toEqual([["x"], ["x"]]);
});

test.each([z.preprocess(String, z.string()), z.any()])(
  "publishing JSON with a schema that may take bytes names the remedy",
  async (schema) => {
    const { topic } = await topicWith(schema);
    await expect(topic.publish({ value: "x" })).rejects.toThrow('pass { "~standard"');
  },
);

test("a Zod schema that may take bytes validates JSON if only its ~standard is passed", async () => {
  const schema = z.preprocess(String, z.string());
  const { topic } = await topicWith({ "~standard": schema["~standard"] });
  await topic.publish({ value: 1 });
  expect(await valuesOf(topic.read())).toEqual(["1"]);
});
