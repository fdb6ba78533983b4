import { type JsonFlag, printLine, printRows } from "@quorate/runtime/command-line/internal";
import type { MemberList } from "@quorate/replication/member/internal";
import type { Command } from "commander";
import { ConnectedQueueClient } from "../client/connected-client.ts";
import type { QueueClient } from "../client/queue-client.ts";
import type { WithQueue } from "./topics.ts";

const REMOVE_TIMEOUT_MS = 10_000;

export function addBackupCommands(program: Command, withQueue: WithQueue): void {
  program
    .command("backup <file>")
    .description("Write the running queue to a new file.")
    .option("--plaintext", "back up an encrypted queue, although the file is not encrypted")
    .action((file: string, { plaintext }: { readonly plaintext?: true }) =>
      withQueue(async (queue) => {
        await queue.backup(file, { plaintext });
        await printLine(`backed up to ${file}`);
      }),
    );
  program
    .command("restore <file>")
    .description("Load a backup into a running queue that has never had a message.")
    .action((file: string) =>
      withQueue(async (queue) => {
        const counts = Object.entries(await queue.restore(file));
        await printLine(
          `restored ${counts.map(([name, count]) => `${name}: ${count}`).join(", ")}`,
        );
      }),
    );
}

export function addNodeCommands(program: Command, withQueue: WithQueue): void {
  const nodes = program.command("nodes").description("List or remove nodes that have addresses.");
  nodes
    .command("list", { isDefault: true })
    .description("List the members.")
    .option("--json", "print JSON")
    .action((flags: JsonFlag) =>
      withQueue(async (queue) => {
        const { voters, learners, leader } = (await membersOf(queue)).view;
        const rows = [
          ...voters.map((address) => ({ address, role: address === leader ? "leader" : "voter" })),
          ...learners.map((address) => ({ address, role: "learner" })),
        ];
        await printRows(rows, flags, "no nodes");
      }),
    );
  nodes
    .command("remove <address>")
    .description("Remove a member, whether or not it is running.")
    .action((address: string) =>
      withQueue(async (queue) => {
        await (await membersOf(queue)).remove(address, REMOVE_TIMEOUT_MS);
        await printLine(`removed ${address}`);
      }),
    );
}

async function membersOf(queue: QueueClient): Promise<MemberList> {
  if (!(queue instanceof ConnectedQueueClient))
    throw new Error("named nodes are fixed; for nodes with --listen, set --nodes to HOST:PORT");
  // The members are known once a node responds, which is also when there is no leader.
  await queue.topics().catch((error: unknown) => {
    if (!ConnectedQueueClient.membersOf(queue)) throw error;
  });
  return ConnectedQueueClient.membersOf(queue)!;
}
