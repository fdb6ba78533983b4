/** Runs `shapesPipeline`. Arguments: broker, application, and optionally a state directory. */
import { runOnKafka } from "@quorate/stream/kafka";
import { lmdbState } from "@quorate/stream/lmdb";
import { shapesPipeline } from "./state-shapes.ts";

const [broker = "", application = "", directory] = process.argv.slice(2);
const program = await runOnKafka(shapesPipeline([broker], application), {
  brokers: [broker],
  application,
  commitEveryMs: 100,
  sessionTimeoutMs: 3_000,
  ...(directory && { state: lmdbState({ directory }) }),
});
await program.done;
