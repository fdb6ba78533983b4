/** Sends an operation to the first node of `--nodes` that can serve it. */
import { messageOf } from "@quorate/runtime/options/internal";
import { TransportError } from "@quorate/transport";
import { createClientId, createTcpTransport, type TcpTransport } from "@quorate/transport/tcp";
import { canonicalAddresses } from "../identity/member-address.ts";
import { tlsOf } from "../member/member-flags.ts";
import { DEFAULT_CLUSTER_NAME } from "../member/member-options.ts";
import {
  type ArgumentsOf,
  callOperation,
  type CallOptions,
  type OperationName,
  OperatorError,
  type ResultOf,
} from "../replicate/operator/protocol.ts";
import { integerFlag, usageError } from "./command-line.ts";
import type { Flags } from "./command.ts";

const TIMEOUT_MS = { long: 3_600_000, other: 30_000 };
/** These change nothing in the cluster, so any failure can be retried. */
const READS: readonly OperationName[] = ["status", "get", "getAt", "history", "timers", "backup"];
/** These replay the history. */
const REPLAYS: readonly OperationName[] = ["getAt", "history", "restoreAt"];
/** After these errors, nothing has changed and another node may succeed. */
const RETRIED = ["unavailable", "stopped", "overloaded", "version-mismatch"];

type Files<Name extends OperationName> = Pick<CallOptions<Name>, "download"> & {
  /** Called for each attempt. */
  readonly upload?: () => AsyncIterable<Uint8Array>;
};

/** @throws {OperatorError} */
export async function callCluster<Name extends OperationName>(
  flags: Flags,
  name: Name,
  args: ArgumentsOf<Name>,
  files?: Files<Name>,
): Promise<ResultOf<Name>> {
  if (!flags.nodes) throw usageError("--nodes is missing; pass the HOST:PORT of any node", "");
  const seeds = canonicalAddresses(
    "--nodes",
    flags.nodes.split(",").map((each) => each.trim()),
  );
  const timeoutMs = integerFlag(
    flags,
    "timeout-ms",
    TIMEOUT_MS[files || REPLAYS.includes(name) ? "long" : "other"],
    2 ** 31 - 1,
  );
  const tls = tlsOf(flags);
  const clusterId = flags["cluster-name"] ?? DEFAULT_CLUSTER_NAME;
  await using transport = createTcpTransport({
    nodeId: createClientId(),
    clusterId,
    ...(tls && { tls }),
  });
  await transport.start();
  const failures: OperatorError[] = [];
  for (const seed of seeds) {
    try {
      return await callNode({ transport, seed, timeoutMs }, name, args, files);
    } catch (error) {
      if (!(error instanceof OperatorError) || ![...RETRIED, "forbidden"].includes(error.code))
        throw error;
      failures.push(new OperatorError(error.code, `${seed}: ${error.message}`));
    }
  }
  const { code } = failures.find((failure) => failure.code !== "unavailable") ?? failures[0]!;
  throw new OperatorError(code, failures.map(({ message }) => message).join("; "));
}

async function callNode<Name extends OperationName>(
  { transport, seed, timeoutMs }: { transport: TcpTransport; seed: string; timeoutMs: number },
  name: Name,
  args: ArgumentsOf<Name>,
  { upload, download }: Files<Name> = {},
): Promise<ResultOf<Name>> {
  const signal = AbortSignal.timeout(timeoutMs);
  let wasSent = false;
  try {
    // The seed may be a forwarded port, where the node's own address cannot be reached.
    const node = await transport.identify(seed, { signal });
    transport.addPeer(node, seed);
    return await callOperation(transport, node, name, args, {
      signal,
      onSend: () => void (wasSent = true),
      ...(upload && { upload: upload() }),
      ...(download && { download }),
    });
  } catch (error) {
    if (error instanceof OperatorError || !(signal.aborted || error instanceof TransportError))
      throw error;
    const reason = signal.aborted ? `no response within ${timeoutMs} ms` : messageOf(error);
    if (wasSent && !READS.includes(name))
      throw new OperatorError(
        "outcome-unknown",
        `${seed}: ${reason}. The change may or may not take effect`,
      );
    const { code } = error as TransportError;
    if (code === "no-handler")
      throw new OperatorError(
        "unavailable",
        "it is starting, or is not a node of replicate() that serves this command",
      );
    throw new OperatorError(code === "refused" ? "forbidden" : "unavailable", reason);
  }
}
