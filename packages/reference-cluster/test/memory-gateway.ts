import { type Api, ClusterPlan, createAppGateway } from "@quorate/cluster/testing/internal";
import { orderRoutes } from "@quorate/food-ordering/internal";
import { type Failure, MemoryServices } from "@quorate/test-kit/memory-services";
import { createMemoryNetwork } from "@quorate/transport";
import { onTestFinished } from "vitest";
import { type Gateway, orderGateway } from "../src/gateway.ts";
import { createShardRing } from "../src/routing.ts";
import type { memoryNodes } from "./memory-nodes.ts";

const ENDPOINT = { id: "s1", host: "127.0.0.1", port: 1, metadata: { transportPort: "1" } };

interface Setup {
  readonly nodes: ReturnType<typeof memoryNodes>;
  /** The only instance of the order service. */
  readonly api?: Api;
  readonly failure?: Failure;
  readonly rank?: () => Promise<readonly object[]>;
  readonly streamer?: object;
  readonly localToken?: object;
}

/** Creates the demo's gateway over nodes and a service in this process, until the test ends. */
export async function memoryGateway({
  nodes,
  api,
  failure,
  rank,
  streamer,
  localToken,
}: Setup): Promise<Gateway> {
  const services = new MemoryServices();
  if (api) services.add("s1", api, failure);
  const endpoints = api ? [ENDPOINT] : [];
  const withEndpoints = (context) => (extensions) =>
    context.createGateway({
      ...extensions,
      createBalancer: (defaults) => extensions.createBalancer({ ...defaults, endpoints }),
    });
  const plan = new ClusterPlan({
    name: "orders",
    program: import.meta.url,
    stores: [...nodes.stores.keys()],
    services: { service: { routes: orderRoutes(() => undefined) } },
    gateway: (context) => orderGateway({ ...context, createGateway: withEndpoints(context) }, rank),
  });
  // Only the service responds on this transport.
  const network = createMemoryNetwork().transport("gateway");
  const request = network.request.bind(network);
  const transport = Object.assign(network, {
    request: (to, ...rest) => (to === "s1" ? services.request(to, ...rest) : request(to, ...rest)),
    addPeer() {},
    removePeer() {},
  });
  const gateway = await createAppGateway(plan, {
    nodes: { ...nodes, known: { ids: () => ["n1"], transport } },
    settings: { ring: createShardRing(nodes.stores.size).toJSON() },
    instances: {},
    processes: streamer ? { streamer: [streamer] } : {},
    administration: { localToken },
  });
  onTestFinished(() => gateway.stop());
  return gateway;
}
