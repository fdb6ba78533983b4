// An archive and a pipeline that follow a kv store. rolling-upgrade.drill.test.ts bundles it with the
// sources of two releases. Any refusal ends the process.
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { createKvClient, KvStateMachine, utf8, withPrefix } from "@quorate/kv";
import { Archive, directoryObjects } from "@quorate/kv/archive";
import { kvSink, kvSource } from "@quorate/kv/stream";
import { createPipeline, fileCheckpoints, runPipeline } from "@quorate/stream";
import { createTcpTransport } from "@quorate/transport/tcp";

const { nodeId, peers, directory } = JSON.parse(process.argv[2]);
const transport = createTcpTransport({ nodeId, clusterId: "upgrade", peers });
await transport.start();
const kv = createKvClient({ nodes: Object.keys(peers), timeoutMs: 30_000 }, { transport });

const archive = new Archive({ objects: directoryObjects(join(directory, "archive")) });
const stopping = new AbortController();
const following = archive.follow(kv, {
  signal: stopping.signal,
  everyMs: 100,
  onFailure(error) {
    if (error.code !== "unavailable") throw error;
  },
});

const checkpoints = fileCheckpoints({ directory: join(directory, "checkpoints") });
const pipeline = createPipeline();
pipeline
  .from(kvSource({ stores: { all: kv }, prefix: "key/", decode: ({ key }) => utf8(key) }))
  .named("keys")
  .keyBy(() => "all")
  .aggregate(
    { create: () => 0, add: (count) => count + 1, result: (count) => count },
    (count) => count,
  )
  .named("count")
  .to(kvSink({ store: kv, prefix: "total/", keyOf: () => "keys", checkpoints }), "total");
const run = runPipeline(pipeline, { checkpoints, checkpointIntervalMs: 100 });
run.done.catch((error) => {
  throw error;
});

const commands = {
  /** Waits until the pipeline has counted this many keys and the archive has the store's state. */
  async reach(count) {
    while (!(Number(await kv.getString("total/keys")) >= count)) await setTimeout(50);
    const { revision } = await kv.range(withPrefix("key/"), { countOnly: true });
    while (!((await archive.parts()).at(-1)?.revision >= revision)) await setTimeout(50);
    const copy = new KvStateMachine();
    await archive.restore(copy, {});
    const histories = new Set((await archive.parts()).map(({ history }) => history)).size;
    // The sink has two keys.
    return {
      counted: Number(await kv.getString("total/keys")),
      archived: copy.size - 2,
      histories,
    };
  },
  async stop() {
    stopping.abort();
    await Promise.all([following, run.stop()]);
  },
};
process.on("message", ({ name, argument }) => {
  void commands[name](argument).then((result) => process.send({ result }));
});
process.send({});
