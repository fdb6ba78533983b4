import { Api, BalancedServices } from "@quorate/cluster/testing/internal";
import { createLoadBalancer } from "@quorate/load-balancer";
import { expect } from "vitest";
import type { Lab, Rows } from "@quorate/test-kit/slow-link-cases";

const route = (handle) => ({ schemas: {}, handle });

/** Starts a gateway and a service, and returns a function that forwards a request. */
async function start(lab: Lab, handle, options = { requestTimeoutMs: 7_000 }) {
  const routes = { "GET /": route(handle), "GET /health/ready": route(() => ({ status: 200 })) };
  const service = await lab.process("service");
  const { transport, clock, random } = await lab.process("gateway");
  new Api(routes, options, { clock }).serve(service.transport);
  const services = new BalancedServices(
    [{ id: "service", host: "127.0.0.1", port: service.transport.address.port }],
    { request: transport.request.bind(transport), addPeer() {}, removePeer() {} },
    [],
    { ...options, createBalancer: (defaults) => createLoadBalancer(defaults, { clock, random }) },
  );
  await services.start();
  lab.defer(() => services.stop());
  const forward = (name = "GET /") =>
    services.forward(name, { params: {}, query: {}, headers: {} }, false);
  await forward("GET /health/ready");
  return forward;
}

function responses(count, size) {
  return {
    name: `${count} × ${size} bytes from a service to a gateway`,
    bytes: count * size,
    async prepare(lab) {
      const forward = await start(lab, () => ({ status: 200, body: Buffer.alloc(size) }));
      return async () => {
        const outcomes = await Promise.all(Array.from({ length: count }, () => forward()));
        for (const { answer } of outcomes) expect(answer?.body.length).toBe(size);
      };
    },
  };
}

export const rows: Rows = {
  transfers: [responses(1, 16_000_000), responses(20, 500_000)],
  freezes: [
    {
      name: "a request whose handler hangs without a timeout of its own",
      withinMs: 8_100,
      async prepare(lab) {
        const forward = await start(lab, () => new Promise(() => {}), {});
        return async () => expect(await forward()).toMatchObject({ kind: "unknown" });
      },
    },
    {
      name: "a forwarded request",
      withinMs: 8_100,
      async prepare(lab) {
        const forward = await start(lab, () => ({ status: 200 }));
        return async () => {
          lab.freeze("service");
          expect(await forward()).toMatchObject({ kind: "unknown" });
        };
      },
    },
    {
      name: "a request whose handler hangs",
      withinMs: 7_100,
      async prepare(lab) {
        const forward = await start(lab, () => new Promise(() => {}));
        return async () => expect(await forward()).toMatchObject({ answer: { status: 504 } });
      },
    },
  ],
};
