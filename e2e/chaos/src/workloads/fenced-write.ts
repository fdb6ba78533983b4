import { type KvClient, put, value, type WriteOutcome } from "@quorate/kv";

/** The prefix of the protected keys. Each lock has one, which holds the last accepted write. */
export const GUARDED_PREFIX = "guarded/";

const TOKEN_DIGITS = 16;

/**
 * Writes `text` to the key that the lock protects, unless it has been written with a newer token.
 * The highest token is in the same store and is compared in the same transaction, so the write is
 * safe however late it arrives.
 */
export async function fencedWrite(
  kv: Pick<KvClient, "transaction">,
  { name, token }: { readonly name: string; readonly token: bigint },
  text: string,
  timeoutMs: number,
): Promise<"accepted" | "refused" | "rejected" | "unknown"> {
  const fence = `fence/${name}`;
  const padded = String(token).padStart(TOKEN_DIGITS, "0"); // compared as bytes
  const change = {
    // The condition is inverted so that the first write passes: ">" is false for a missing key.
    compares: [value(fence, ">", padded)],
    success: [],
    failure: [put(fence, padded), put(`${GUARDED_PREFIX}${name}`, `${token} ${text}`)],
  };
  return classifyOutcome(await kv.transaction(change, { timeoutMs }));
}

/** Parses an accepted write into its token and text. */
export function parseWrite(written: string): { readonly token: bigint; readonly text: string } {
  const index = written.indexOf(" ");
  return { token: BigInt(written.slice(0, index)), text: written.slice(index + 1) };
}

/** @throws on a rejection that no fault explains. */
function classifyOutcome(
  outcome: WriteOutcome<{ readonly succeeded: boolean }>,
): "accepted" | "refused" | "rejected" | "unknown" {
  if (outcome.kind === "unknown") return "unknown";
  if (outcome.kind === "committed") return outcome.result.succeeded ? "refused" : "accepted";
  if (outcome.reason === "unavailable" || outcome.reason === "overloaded") return "rejected";
  throw new Error(`a fenced write was rejected: ${outcome.reason}`);
}
