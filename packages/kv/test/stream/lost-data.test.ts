import * as stream from "@quorate/stream";
import { sinkCases, sourceCases } from "@quorate/test-kit/connector-cases";
import { onTestFinished } from "vitest";
import { type ExtendedKvClient, utf8, withPrefix } from "../../src/index.ts";
import { startLocalKv } from "../../src/local/index.ts";
import { kvSink, kvSource } from "../../src/stream/index.ts";

async function newStore(): Promise<ExtendedKvClient> {
  const store = await startLocalKv();
  onTestFinished(() => store.stop());
  return store.client();
}

async function losableStore() {
  let kv = await newStore();
  return {
    client: () => kv,
    replace: async () => (kv = await newStore()),
    empty: () => kv.delete(withPrefix("data/")),
    async backUp() {
      const chunks = await Array.fromAsync(await kv.exportFrom(0));
      return async () => {
        kv = await newStore();
        await kv.importFrom([ReadableStream.from(chunks)]);
      };
    },
  };
}

sourceCases("kvSource", stream, {
  refusal: /delete the run's checkpoints|set allowDeletes/,
  async create() {
    const store = await losableStore();
    const decode = ({ value }) => utf8(value);
    return {
      ...store,
      source: () => kvSource({ stores: { all: store.client() }, prefix: "data/", decode }),
      async append(records) {
        for (const record of records) await store.client().put(`data/${record}`, record);
      },
    };
  },
});

sinkCases("kvSink", stream, {
  refusal: /Delete this run's checkpoints/,
  async create() {
    const store = await losableStore();
    const keyOf = (record) => `row/${record}`;
    return {
      ...store,
      sink: (checkpoints) =>
        kvSink({ store: store.client(), prefix: "data/", keyOf, encode: String, checkpoints }),
      output: async () => [...(await store.client().getStrings("data/row/")).values()],
      // A run without checkpoints deletes the output.
      startOver: async () => {},
    };
  },
});
