import { createInterface } from "node:readline";
import { printable } from "@quorate/runtime/command-line/internal";
import { type ClusterReport, OperatorError } from "../replicate/operator/protocol.ts";
import { callCluster } from "./call-cluster.ts";
import type { Flags } from "./command.ts";

/** Asks on the terminal, unless `--yes` is given. Throws if the answer is not yes. */
export async function confirm(
  flags: Flags,
  question: (cluster: string) => string,
  reason = "this cannot be undone",
): Promise<void> {
  if (flags.yes) return;
  if (!process.stdin.isTTY)
    throw new OperatorError(
      "unconfirmed",
      `${reason}; pass --yes to confirm it without a terminal`,
    );
  const cluster = describeCluster(await callCluster(flags, "status", {}));
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  const answer = await new Promise<string>((resolve) => {
    terminal.once("close", () => resolve(""));
    terminal.question(`${printable(question(cluster))} [y/N] `, resolve);
  });
  terminal.close();
  if (!/^y(es)?$/i.test(answer.trim()))
    throw new OperatorError("unconfirmed", "nothing was changed");
}

function describeCluster({ clusterId, members }: ClusterReport): string {
  return `the cluster ${clusterId ?? "without an ID"} (${members.map(({ address }) => address).join(", ")})`;
}
