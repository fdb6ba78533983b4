import { once } from "node:events";
import { createServer } from "node:http2";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { freePort, startServer } from "@quorate/servers";
import { restate } from "../test/peers/peers.ts";
import { addOnce, type Bank, takeBack, type Teller } from "./bank.ts";

/** The parts of the Restate SDK that this benchmark uses. */
interface Sdk {
  readonly service: (definition: {
    readonly name: string;
    readonly handlers: Readonly<Record<string, (context: Context, input: number) => unknown>>;
  }) => unknown;
  readonly createEndpointHandler: (options: {
    readonly services: readonly unknown[];
    readonly logger: () => void;
  }) => Parameters<typeof createServer>[0];
  readonly TerminalError: new () => Error;
}

interface Context {
  request(): { readonly id: string };
  run(name: string, step: () => Promise<void>): Promise<void>;
}

/** Runs transfers as a Restate handler, which is called through the Restate server. */
export async function startRestate(bank: Bank): Promise<Teller> {
  const { service, createEndpointHandler, TerminalError } = restate.load(
    "@restatedev/restate-sdk",
  ) as Sdk;
  const transfer = async (context: Context, account: number): Promise<void> => {
    const { id } = context.request();
    await context.run("take", () => addOnce(bank.north, -1, account, `${id}/take`));
    try {
      await context.run("give", () => addOnce(bank.south, 1, account, `${id}/give`));
    } catch (error) {
      if (error instanceof TerminalError) {
        await context.run("give back", () => takeBack(bank.north, -1, account, `${id}/take`));
      }
      throw error;
    }
  };
  const services = [service({ name: "bank", handlers: { transfer } })];
  const handler = createServer(createEndpointHandler({ services, logger: () => {} }));
  await once(handler.listen(0, "127.0.0.1"), "listening");
  const admin = await freePort();
  const node = await freePort();
  const server = await startServer("restate", (directory, port) => ({
    command: [
      "env",
      "RESTATE_DISABLE_TELEMETRY=true",
      `RESTATE_INGRESS__BIND_ADDRESS=127.0.0.1:${port}`,
      `RESTATE_ADMIN__BIND_ADDRESS=127.0.0.1:${admin}`,
      join(restate.directory, "@restatedev/restate-server-linux-x64/bin/restate-server"),
      "--listen-mode",
      "tcp",
      "--bind-address",
      `127.0.0.1:${node}`,
      "--node-name",
      "bench",
      "--base-dir",
      join(directory, "data"),
    ],
    ready: {
      answers: async () => {
        const checks = [`${admin}/health`, `${port}/restate/health`];
        const responses = checks.map((check) => fetch(`http://127.0.0.1:${check}`));
        return (await Promise.all(responses)).every(({ ok }) => ok);
      },
    },
  }));
  const stop = async (): Promise<void> => {
    await server.stop();
    handler.close();
  };
  const { port } = handler.address() as AddressInfo;
  try {
    await post(`http://127.0.0.1:${admin}/deployments`, { uri: `http://127.0.0.1:${port}` });
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    transfer: (account) => post(`http://127.0.0.1:${server.port}/bank/transfer`, account),
    stop,
  };
}

async function post(url: string, body: unknown): Promise<void> {
  const headers = { "content-type": "application/json" };
  const response = await fetch(url, { method: "POST", headers, body: JSON.stringify(body) });
  const text = await response.text();
  if (!response.ok) throw new Error(`${url}: ${text}`);
}
