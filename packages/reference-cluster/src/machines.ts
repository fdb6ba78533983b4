import type { SupervisedProgram, Supervisor } from "@quorate/cluster";
import {
  listenAt,
  openOwn,
  type OwnOptions,
  type OwnProcess,
  runOwn,
} from "@quorate/cluster/machines";
import { joinNodes, MachineNode, type NodeStart, RemoteCluster } from "@quorate/cluster/nodes";
import { startPart } from "@quorate/cluster/parts";
import { BalancedServices } from "@quorate/cluster/services";
import { fromJSON } from "@quorate/consistent-hashing";
import { type Consensus, FORMAT, type Kind } from "./cluster-format.ts";
import { createGateway } from "./gateway.ts";
import { ORDER_SERVICE } from "@quorate/food-ordering/service";
import { PARTS } from "./processes.ts";
import { foundSettings, orderNode, type OrderSettings, storesOf } from "./settings.ts";

type Own = OwnProcess<Kind>;
type Fail = Supervisor["fail"];

/** Runs a process of a cluster by its file, until SIGTERM or Ctrl-C. */
export async function runOnMachine(command: string, options: OwnOptions): Promise<void> {
  const own = await openOwn<Kind>(`${command}s` as Kind, options, FORMAT);
  await runOwn(own, (fail) => {
    if (command === "node") return startNode(own, fail);
    if (command === "gateway") return startGateway(own);
    return startPart(PARTS[command as keyof typeof PARTS], own, fail);
  });
}

/** The first node decides what the others take over: the file may say something else later. */
async function startNode(own: Own, fail: Fail): Promise<SupervisedProgram> {
  const { shards, consensus, queue } = own.file.settings;
  const node = new MachineNode(own, {
    settings: foundSettings(
      shards as number | undefined,
      consensus as Consensus | undefined,
      queue === true,
    ),
    node: (told: NodeStart, settings: OrderSettings) => orderNode({ ...told, ...settings }),
    fail,
    leave: () => void process.kill(process.pid, "SIGTERM"),
  });
  await node.start();
  return node;
}

/** One of several, each of which knows all nodes and services. */
async function startGateway(own: Own): Promise<SupervisedProgram> {
  const { file, log, tls } = own;
  const { dispatchers, services, streamers } = file.places;
  const joined = await joinNodes(own);
  const settings = joined.founding.settings as OrderSettings;
  const ring = fromJSON(settings.ring);
  const nodes = new RemoteCluster(own, joined, storesOf(settings));
  const others = nodes.helpers(Object.keys({ ...dispatchers, ...streamers }));
  const expected = Object.keys(services).map((id) => ({ id }));
  const gateway = createGateway({
    ...{ nodes, ring, others, tls, log, tokens: file.tokens, alerts: file.alerts },
    services: BalancedServices.registered(ORDER_SERVICE, nodes, expected),
    streamer: others.find(({ id }) => id in streamers),
    rank: () => Promise.reject(new Error("merchants are ranked by quorate up")),
  });
  nodes.start();
  await gateway.start();
  log.info("the gateway listens", { url: await gateway.server.listen(listenAt(own)) });
  return {
    stop: async () => {
      await gateway.stop();
      await nodes.stop();
      await joined.stop();
      await joined.nodes.transport.stop();
    },
  };
}
