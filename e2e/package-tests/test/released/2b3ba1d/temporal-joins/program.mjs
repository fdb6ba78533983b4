// The pipeline that the writer interrupts and the test resumes.
import { once } from "node:events";
import { createPipeline, fileCheckpoints, punctuated, runPipeline } from "@quorate/stream";
import { webSink } from "@quorate/stream/streams";

/**
 * Joins orders with exchange rates. One source has both, so that their order is fixed. `events` are
 * only the new ones, so everything earlier must come from the checkpoint. With `ending: "stop"`,
 * the input stays open and the run is stopped after the last event.
 */
export async function joinEvents(dir, events, ending) {
  let onRead;
  const allRead = new Promise((resolve) => (onRead = resolve));
  const source = {
    async *open({ positions, signal }) {
      let position = positions.get("") ?? 0;
      for (const event of events) yield { records: [event], position: ++position };
      if (ending === "stop" && !signal.aborted) await once(signal, "abort");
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
  const having = (field) => all.filter((event) => field in event).keyBy(({ currency }) => currency);
  const joined = [];
  having("order")
    .temporalJoin(having("rate"), ({ order }, version) => `${order}: ${version?.rate ?? "none"}`)
    .named("join")
    .to(webSink(new WritableStream({ write: (line) => void joined.push(line) })), "joined");

  const run = runPipeline(pipeline, { checkpoints: fileCheckpoints({ directory: dir }), closeWindowsAtEnd: true, onDropped() {} });
  if (ending === "stop") await Promise.race([allRead, run.done]).then(() => run.stop());
  await run.done;
  return { joined: joined.toSorted((a, b) => a.localeCompare(b)), late: run.dropped.late };
}
