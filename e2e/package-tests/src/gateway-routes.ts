import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

interface Server {
  addHook(name: "onRoute", hook: (route: Route) => void): void;
}

interface Route {
  readonly method: string | readonly string[];
  readonly url: string;
}

const SMALLEST = { nodes: 1, shards: 1, services: 1, dispatchers: 0, live: false, port: 0 };

/** The HTTP routes of the reference cluster's gateway in the checkout `root`: `PUT /orders/:id`. */
export async function gatewayRoutes(root: string): Promise<readonly string[]> {
  const source = join(root, "packages/reference-cluster/src/index.ts");
  const { startCluster } = (await import(source)) as {
    startCluster: (options: object) => Promise<AsyncDisposable>;
  };
  const routes: string[] = [];
  // Fastify tells of each server that is made, before it has its routes.
  const listen = (message: unknown) => {
    const { fastify } = message as { readonly fastify: Server };
    fastify.addHook("onRoute", ({ method, url }) => {
      routes.push(...[method].flat().map((one) => `${one} ${url}`));
    });
  };
  subscribe("fastify.initialization", listen);
  try {
    await using directory = await mkdtempDisposable(join(tmpdir(), "gateway-routes-"));
    await using _ = await startCluster({ ...SMALLEST, directory: directory.path });
  } finally {
    unsubscribe("fastify.initialization", listen);
  }
  // Omit the dashboard's assets, which only the dashboard itself uses.
  const own = routes.filter((route) => !route.includes(" /dashboard/"));
  return [...new Set(own)].sort();
}
