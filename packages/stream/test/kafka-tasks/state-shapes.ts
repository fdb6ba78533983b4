import { createHash } from "node:crypto";
import { inspect } from "node:util";
import { createPipeline, type Pipeline } from "@quorate/stream";
import { kafkaSink, kafkaSource } from "@quorate/stream/kafka";

/** Replaces the state of `key`. A size of 0 deletes it. */
export interface Command {
  readonly id: number;
  readonly key: number;
  readonly shape: keyof typeof SHAPES;
  readonly size: number;
}

/** The contents of a value state and of a list state. */
type State = readonly [value: unknown, list: readonly unknown[]];

export const SHAPES: Record<string, (texts: string[]) => State> = {
  set: (texts) => [new Set(texts), []],
  text: (texts) => [texts.join("é😀"), []],
  bytes: (texts) => [new TextEncoder().encode(texts.join()), []],
  nested: (texts) => [{ byText: new Map(texts.map((text) => [text, [1n]])) }, []],
  largeEntries: (texts) => [undefined, [texts.join(), texts.join("+"), "small"]],
  shared(texts) {
    const list = texts.map((text) => ({ text }));
    return [list.at(-1), list];
  },
  cyclic(texts) {
    const all: object[] = [];
    for (const text of texts) all.push({ text, first: all[0] ?? all });
    return [undefined, all.slice(0, 2)];
  },
};

export function stateOf(command: Command | undefined): State {
  if (!command?.size) return [undefined, []];
  return SHAPES[command.shape]!(
    Array.from({ length: command.size }, (_, at) => `${command.id} entry ${at}`),
  );
}

export function digestOf(state: State): string {
  const text = inspect(state, {
    depth: 5,
    maxArrayLength: null,
    maxStringLength: null,
    compact: true,
  });
  return createHash("sha256").update(text).digest("hex");
}

/** Reads commands from `NAME-in`, and writes the digest of each replaced state to `NAME-out`. */
export function shapesPipeline(brokers: readonly string[], name: string): Pipeline {
  return createPipeline()
    .from(
      kafkaSource({
        brokers,
        topics: [`${name}-in`],
        decode: ({ value }) => JSON.parse(String(value)) as Command,
      }),
    )
    .keyBy(({ key }) => key)
    .process<string>((context) => {
      const [value, list] = [context.state.value("value"), context.state.list("list")];
      return {
        onRecord(command) {
          context.emit(`${command.id} ${digestOf([value.get(), list.get()])}`);
          const state = stateOf(command);
          value.set(state[0]);
          list.set(state[1]);
        },
      };
    })
    .named("shapes")
    .to(kafkaSink({ brokers, topic: `${name}-out`, encode: (value) => ({ value }) }), "out");
}
