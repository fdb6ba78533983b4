import { createTcpTransport } from "@quorate/transport/tcp";
import {
  clusterJob,
  type ClusterJobOptions,
  fileJournal,
  startMaster,
} from "@quorate/mapreduce/cluster";
import { attemptName } from "../../src/tracker/attempt.ts";
import { announced, tellParent } from "./announce.ts";

/** A master process. It may reuse the port and journal of an earlier master. */
const [nodeId, port, journal, module, options] = process.argv.slice(2) as [
  string,
  string,
  string,
  string,
  string,
];
const transport = createTcpTransport({ nodeId, clusterId: "test", listen: { port: Number(port) } });
await transport.start();
process.on("disconnect", () => process.exit());
tellParent({ address: transport.address });

const { job, plan, output } = clusterJob(module, JSON.parse(options) as ClusterJobOptions);
const master = await startMaster(
  // No backups: the test holds tasks back, which makes them slow.
  { job, plan, heartbeatMs: 50, tracker: { speculation: false } },
  {
    transport,
    journal: fileJournal(journal),
    output: (step, steps) => {
      const own = output(step, steps);
      return {
        ...own,
        commit: async (attempt) => {
          await own.commit(attempt);
          await announced(`${step} committed ${attemptName(attempt)}`);
        },
        finish: async (...all) => {
          await own.finish(...all);
          await announced(`${step} finished`);
        },
      };
    },
  },
);
tellParent({ totals: await master.result });
