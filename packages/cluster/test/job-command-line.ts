import { Command } from "commander";
import { expect, onTestFinished, vi } from "vitest";
import { addOperatorCommands } from "../src/app/operator-commands.ts";
import { runProgram } from "../src/gateway/commands/index.ts";
import { gatewayWithQueue } from "./dead-jobs.ts";

const FORMAT = { kinds: { nodes: "peers", gateways: "public" }, required: [] } as const;

export async function commandLine() {
  const fixture = await gatewayWithQueue();
  const { port } = new URL(await fixture.gateway.listen({ host: "127.0.0.1", port: 0 }));
  onTestFinished(() => void (process.exitCode = undefined));
  const run = async (...args: string[]) => {
    using out = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    using error = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    const program = new Command("app");
    addOperatorCommands(program, FORMAT);
    process.exitCode = undefined;
    await runProgram(program, ["node", "app", "jobs", "dead", ...args, "--port", port]);
    const result = { out: out.mock.calls.join(""), error: error.mock.calls.join("") };
    expect(process.exitCode).toBe(result.error ? 2 : undefined);
    return result;
  };
  const list = async (...args: string[]) =>
    JSON.parse((await run("list", "mail", "--json", ...args)).out);
  return { ...fixture, run, list };
}
