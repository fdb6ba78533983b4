// The pipeline that the writer interrupts and the test resumes.
import { once } from "node:events";
import { createPipeline, fileCheckpoints, punctuated, runPipeline } from "@quorate/stream";
import { webSink } from "@quorate/stream/streams";

const CENTURY_MS = 100 * 365 * 86_400_000;
const JOINS = {
  all: {},
  last: { left: { ttl: { ttlMs: CENTURY_MS } }, right: { keep: "last" } },
  expiring: { left: { ttl: { ttlMs: 4_000, domain: "event" } } },
};

/**
 * Joins orders with the cities of their customers in three ways, and stops after the last event.
 * `events` are only the new ones, so everything earlier must come from the checkpoint.
 */
export async function joinEvents(directory, events) {
  let onRead;
  const allRead = new Promise((resolve) => (onRead = resolve));
  const source = {
    async *open({ positions, signal }) {
      let position = positions.get("") ?? 0;
      for (const event of events) yield { records: [event], position: ++position };
      if (!signal.aborted) await once(signal, "abort");
    },
  };
  const watermarks = punctuated(
    ({ atMs, watermarkMs }) => atMs ?? watermarkMs,
    ({ watermarkMs }) => watermarkMs,
  );
  const pipeline = createPipeline();
  const all = pipeline
    .from(source, { watermarks })
    .named("events")
    .map((event) => {
      if (event === events.at(-1)) onRead();
      return event;
    });
  const having = (field) => all.filter((event) => field in event).keyBy(({ customer }) => customer);
  const joined = {};
  for (const [name, options] of Object.entries(JOINS)) {
    const lines = (joined[name] = []);
    having("order")
      .tableJoin(having("city"), ({ order }, { city }) => `${order} ${city}`, options)
      .named(name)
      .to(webSink(new WritableStream({ write: (line) => void lines.push(line) })), `${name}-out`);
  }

  const run = runPipeline(pipeline, { checkpoints: fileCheckpoints({ directory }) });
  await Promise.race([allRead, run.done]).then(() => run.stop());
  await run.done;
  return joined;
}
