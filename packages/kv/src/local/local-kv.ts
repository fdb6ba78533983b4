import { LocalLog } from "@quorate/replication";
import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import { createMemoryNetwork, type Transport } from "@quorate/transport";
import { CLIENT_OPTION_RULES, type KvClientOptions } from "../client/client-options.ts";
import { createKvClient } from "../client/create-kv-client.ts";
import type { ExtendedKvClient } from "../client/kv-client.ts";
import { ENVIRONMENT_RULES } from "../environment-rules.ts";
import { validate } from "../kv-error.ts";
import { KvStateMachine } from "../kv-state-machine.ts";
import { type KvMachineOptions, MACHINE_OPTION_RULES } from "../machine-options.ts";
import { serveKv } from "../serve-kv.ts";

const NODE = "local";
const { nodes: _nodes, store: _store, ...CLIENT_RULES } = CLIENT_OPTION_RULES;

/** Dependencies of `startLocalKv`. */
export interface LocalKvDependencies {
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/** A single-node store in memory. */
export interface LocalKv extends AsyncDisposable {
  readonly machine: KvStateMachine;
  /** Creates a new client, connected over an in-memory network. */
  client(options?: Partial<Omit<KvClientOptions, "nodes" | "store">>): Promise<ExtendedKvClient>;
  /** Stops the store and all its clients. */
  stop(): Promise<void>;
}

/**
 * Starts a single-node store in memory.
 *
 * @throws {KvError} `invalid-option`.
 */
export async function startLocalKv(
  options?: KvMachineOptions,
  dependencies?: LocalKvDependencies,
): Promise<LocalKv> {
  const checked = validate.options("startLocalKv", options, MACHINE_OPTION_RULES);
  const { clock = systemClock, random = systemRandom } = validate.options(
    "startLocalKv",
    dependencies,
    ENVIRONMENT_RULES,
  );
  const network = createMemoryNetwork({}, { clock, random });
  const started: Transport[] = [];
  const startTransport = async (name: string): Promise<Transport> => {
    const transport = network.transport(name);
    started.push(transport);
    await transport.start();
    return transport;
  };
  const machine = new KvStateMachine(checked);
  const log = new LocalLog(machine, { nodeId: NODE }, { clock });
  const server = serveKv(log, await startTransport(NODE), {}, { clock });
  const clients: ExtendedKvClient[] = [];
  const stop = async (): Promise<void> => {
    await Promise.all(clients.map((client) => client.stop()));
    await server.stop();
    log.stop();
    await Promise.all(started.map((transport) => transport.stop()));
  };
  return {
    machine,
    client: async (given) => {
      const clientOptions = validate.options("client", given, CLIENT_RULES);
      const transport = await startTransport(`client-${started.length}`);
      const client = createKvClient(
        { ...clientOptions, nodes: [NODE] },
        { transport, clock, random },
      );
      clients.push(client);
      return client;
    },
    stop,
    [Symbol.asyncDispose]: stop,
  };
}
