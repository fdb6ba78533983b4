import {
  boundedDisorder,
  countEvictor,
  countTrigger,
  createPipeline,
  type DataStream,
  fromArray,
  type KeyedStream,
  MemorySink,
  type Pipeline,
  session,
  tumbling,
} from "../../../src/index.ts";
import type { Job } from "../../../src/job/job.ts";

/** A record of about 200 bytes. */
export interface View {
  readonly id: number;
  readonly atMs: number;
  readonly agent: string;
}

type Views = KeyedStream<string, View>;

export interface Kind {
  readonly name: string;
  /** `views` and `others` have the same, single key. */
  readonly build: (views: Views, others: Views) => DataStream<unknown>;
}

const AGENT = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 ".repeat(3);
const DAY_MS = 86_400_000;
/** The number of records that the kinds which remove old ones retain. */
const RETAINED = 100_000;
const nothing = (_views: unknown, _window: unknown, _emit: unknown): void => {};
const idOf = ({ id }: View): number => id;

/** Every kind of state that holds a key's records. */
export const KINDS: readonly Kind[] = [
  {
    name: "an interval join",
    build: (views, others) => views.intervalJoin(others, { fromMs: 0, toMs: DAY_MS }, idOf),
  },
  { name: "a temporal join", build: (views, others) => views.temporalJoin(others, idOf) },
  { name: "versions", build: (views, others) => others.temporalJoin(views, idOf) },
  {
    name: "a window join",
    build: (views, others) => views.join(others).window(tumbling(DAY_MS)).apply(idOf),
  },
  { name: "a session", build: (views) => views.window(session(DAY_MS)).process(nothing) },
  { name: "a count window", build: (views) => views.countWindow(2 * RETAINED).process(nothing) },
  {
    name: "a window that emits and evicts",
    build: (views) =>
      views
        .window(tumbling(DAY_MS))
        .trigger({ ...countTrigger(1), onRecord: (view: View) => resultAt(view) })
        .evictor(countEvictor(RETAINED))
        .process(nothing),
  },
  {
    name: "a list that is read and trimmed",
    build: (views) =>
      views.process(({ state }) => {
        const list = state.list<View>("views", { ttlMs: DAY_MS });
        return {
          onRecord(view) {
            list.add(view);
            if (resultAt(view) === "fire") list.set(list.get().slice(-RETAINED));
          },
        };
      }),
  },
  {
    name: "a map with timers, whose oldest entries are deleted",
    build: (views) =>
      views.process((context) => {
        const map = context.state.map<number, View>("views");
        return {
          onRecord(view) {
            map.set(view.id, view);
            map.delete(view.id - RETAINED);
            if (view.id % 100 === 0) context.setTimer("event", view.atMs + DAY_MS);
          },
        };
      }),
  },
];

function resultAt({ id }: View): "fire" | "continue" {
  return id >= RETAINED && id % 100 === 99 ? "fire" : "continue";
}

/** Returns one view per ms. */
export function viewsFrom(first: number, count: number): readonly View[] {
  return Array.from({ length: count }, (_, at) => {
    return { id: first + at, atMs: first + at, agent: AGENT };
  });
}

export function pipelineOf(build: Kind["build"], disorderMs: number = DAY_MS): Pipeline {
  const pipeline = createPipeline();
  const watermarks = boundedDisorder(({ atMs }: View) => atMs, disorderMs);
  const keyed = (name: string): Views =>
    pipeline
      .from(fromArray<View>([]), { watermarks })
      .named(name)
      .keyBy(() => "busy");
  build(keyed("views"), keyed("others")).named("state").to(new MemorySink(), "out");
  return pipeline;
}

/** Returns the output. */
export function push(job: Job, records: readonly object[], source = "views"): readonly unknown[] {
  job.push(job.sources.get(source)!, { records, position: undefined });
  return job.sinks.get("out")!.drain();
}
