import { createMemoryNetwork } from "@quorate/transport";
import { expect, it, onTestFinished } from "vitest";
import { createAppGateway } from "../src/app/app-gateway.ts";
import { ClusterPlan } from "../src/app/cluster-plan.ts";
import { ClusterApp, defineCluster } from "../src/app/index.ts";
import { Administration, createProblemServer } from "../src/gateway/administration/index.ts";
import { SupervisedProcess } from "../src/internal.ts";
import { ConnectedNodes, KnownNodes, Restore } from "../src/nodes/internal.ts";
import { makeCertificates } from "../src/nodes/machines/index.ts";

const typo = { typo: 1 };
const HOTEL = { name: "hotel", program: import.meta.url, stores: ["rooms"] };
const handle = () => {};

const declare = (more) => defineCluster({ ...HOTEL, ...more });
const service = (more) => declare({ services: { api: { fetch, ...more } } });
const start = (more) => new ClusterApp(HOTEL).start({ directory: "unused", ...more });
const administer = (more) => new Administration(createProblemServer(), { nodes: {}, ...more });
const child = () => new SupervisedProcess({ id: "w1", program: "unused.js" });

function createGateway(extensions) {
  const gateway = (context) => context.createGateway(extensions);
  return createAppGateway(new ClusterPlan({ ...HOTEL, gateway }), { settings: {} });
}

function connect() {
  const known = new KnownNodes(createMemoryNetwork().transport("gateway"), { n1: {} });
  const nodes = new ConnectedNodes({ processes: [] }, known, { shards: [] });
  onTestFinished(() => nodes.disconnect());
  return nodes;
}

it.each(
  Object.entries({
    defineCluster: () => declare(typo),
    ClusterApp: () => new ClusterApp({ ...HOTEL, ...typo }),
    alerts: () => declare({ alerts: typo }),
    settings: () => declare({ settings: { create: handle, ...typo } }),
    "a service": () => service(typo),
    "a service's proxy": () => service({ proxy: typo }),
    "a route": () => service({ fetch: undefined, routes: { "GET /": { handle, ...typo } } }),
    "a process with start": () => declare({ processes: { a: { start: handle, ...typo } } }),
    "a process with run": () => declare({ processes: { a: { run: handle, ...typo } } }),
    "the result of stores": () =>
      new ClusterPlan({ ...HOTEL, stores: () => ({ shards: ["rooms"], ...typo }) }).stores({}),
    start: () => start(typo),
    "start's rateLimit": () => start({ rateLimit: { requests: 1, windowMs: 1, ...typo } }),
    runOnMachine: () => new ClusterApp(HOTEL).runOnMachine("node", { config: "unused", ...typo }),
    createGateway: () => createGateway(typo),
    createProblemServer: () => createProblemServer(undefined, typo),
    Administration: () => administer(typo),
    "Administration's page": () => administer({ page: typo }),
    "Administration's writes": () => administer({ writes: typo }),
    "Administration's alerts": () => administer({ alerts: typo }),
    makeCertificates: () =>
      makeCertificates({ cluster: "a", directory: "unused", machines: {}, ...typo }),
    "an instance's start": () => child().start(typo),
    "an instance's request": () => child().request("ping", typo),
    "nodes.change": () => connect().change({ joins: true, ...typo }),
    "nodes.members.change": () => connect().members.change({ joins: true, newNode: typo }),
    "Restore.open": () => Restore.open("unused", typo),
  }),
)("%s rejects an unknown option, and lists the valid ones", async (_, call) => {
  await expect(async () => call()).rejects.toMatchObject({
    code: "invalid-option",
    message: expect.stringMatching(/unknown option ".*typo"; valid options: \w/),
  });
});
