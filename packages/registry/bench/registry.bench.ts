import { defineBench, measured } from "@quorate/bench";
import { type KvClient, withPrefix } from "@quorate/kv";
import { startLocalKv } from "@quorate/kv/local";
import { createRegistry, type Registration, type ServiceInstance } from "../src/index.ts";

function instance(id: string): ServiceInstance {
  return { service: "orders", id, host: "127.0.0.1", port: 8080, zone: "a" };
}

/** Uses an in-memory store, so that the results show the registry's own cost. */
async function withClients<T>(run: (writer: KvClient, reader: KvClient) => Promise<T>): Promise<T> {
  await using store = await startLocalKv();
  return await run(await store.client(), await store.client());
}

function median(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] as number;
}

/** Measures the time from a health change to the snapshot that contains it. */
async function changeToSnapshot(rounds: number): Promise<{ value: number }> {
  return withClients(async (writer, reader) => {
    const registration = await createRegistry(writer).register(instance("a"));
    const watch = createRegistry(reader).watch("orders");
    await watch.next();
    const times: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const sentAtMs = performance.now();
      registration.report(round % 2 === 0 ? "warning" : "passing");
      await watch.next();
      times.push(performance.now() - sentAtMs);
    }
    await watch.return?.();
    await registration.deregister();
    return { value: median(times) };
  });
}

/** The baseline: the time from a plain put to its watch event. */
async function putToEvent(rounds: number): Promise<{ value: number }> {
  return withClients(async (writer, reader) => {
    const watch = reader.watch(withPrefix("orders/"));
    await watch.started;
    const times: number[] = [];
    for (let round = 0; round < rounds; round++) {
      const sentAtMs = performance.now();
      void writer.put("orders/a", JSON.stringify(instance(`${round}`)));
      await watch.next();
      times.push(performance.now() - sentAtMs);
    }
    await watch[Symbol.asyncDispose]();
    return { value: median(times) };
  });
}

async function manyRegister(instances: number): Promise<{ value: number }> {
  return withClients(async (writer) => {
    const registry = createRegistry(writer);
    const startedAtMs = performance.now();
    const registering = Array.from({ length: instances }, (_, at) =>
      registry.register(instance(`i${at}`)),
    );
    const all: Registration[] = await Promise.all(registering);
    const elapsedMs = performance.now() - startedAtMs;
    await Promise.all(all.map((registration) => registration.deregister()));
    return { value: (1_000 * instances) / elapsedMs };
  });
}

export default defineBench(async (options) => {
  const rounds = options.quick ? 10 : 300;
  const instances = options.quick ? 50 : 1_000;
  return [
    await measured(options, {
      case: "time from a health change to another client's snapshot",
      unit: "ms",
      ours: () => changeToSnapshot(rounds),
      peers: { "bare put and watch": () => putToEvent(rounds) },
    }),
    await measured(options, {
      case: `${instances.toLocaleString("en-US")} instances of one process register concurrently`,
      unit: "registrations/s",
      ours: () => manyRegister(instances),
    }),
  ];
});
