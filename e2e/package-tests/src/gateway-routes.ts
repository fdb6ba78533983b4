import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { join } from "node:path";

interface Server {
  addHook(name: "onRoute", hook: (route: Route) => void): void;
  ready(): Promise<unknown>;
  close(): Promise<unknown>;
}

interface Route {
  readonly method: string | readonly string[];
  readonly url: string;
}

/** Can be called, is an empty list, and has every member, each of which is the same. */
const ANYTHING: object = new Proxy(() => ANYTHING, {
  get: (_, name) => (name === Symbol.iterator ? () => [].values() : ANYTHING),
});

/** The same for options that are checked to be objects. */
const ANY_OBJECT: object = new Proxy({}, { get: () => ANYTHING });

/** The HTTP routes of the reference cluster's gateway in the checkout `root`: `PUT /orders/:id`. */
export async function gatewayRoutes(root: string): Promise<readonly string[]> {
  const source = join(root, "packages/reference-cluster/src/gateway.ts");
  const { createGateway } = (await import(source)) as {
    createGateway: (options: object) => { readonly server: Server };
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
    // The routes are listed, not called, so anything will do for what they call.
    const options = { nodes: ANY_OBJECT, ring: ANYTHING, services: ANY_OBJECT, rank: ANYTHING };
    const { server } = createGateway(options);
    await server.ready();
    await server.close();
  } finally {
    unsubscribe("fastify.initialization", listen);
  }
  // Omit the dashboard's assets, which only the dashboard itself uses.
  const own = routes.filter((route) => !route.includes(" /dashboard/"));
  return [...new Set(own)].sort();
}
