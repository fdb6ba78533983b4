import type { MemberStatus } from "@quorate/replication/driver";
import type { Transport } from "@quorate/transport";

/** One election timeout of silence, which a late response to an earlier request can restart. */
const MAX_WAIT_FOR_FORMER_LEADER_MS = 2_200;

/** Checks how long a node waits for a former leader, and what it retains for joining nodes. */
export class NodeWatch {
  /** Set once the node has a log. */
  status: (() => MemberStatus) | undefined;
  #forwarded: { readonly to: string; replacedAtMs?: number | undefined } | undefined;
  /** For each node that was sent a snapshot, an index that the snapshot does not exceed. */
  readonly #snapshots = new Map<string, number>();

  observe(transport: Transport): Transport {
    return {
      ...transport,
      request: (to, protocol, ...rest) => {
        const response = transport.request(to, protocol, ...rest);
        if (!protocol.endsWith("/forward")) return response;
        const forwarded = (this.#forwarded = { to });
        return response.finally(() => {
          if (this.#forwarded === forwarded) this.#forwarded = undefined;
        });
      },
      openStream: (to, ...rest) => {
        this.#snapshots.set(to, this.status!().commitIndex);
        return transport.openStream(to, ...rest);
      },
    };
  }

  /** The node must have at most one proposal in flight. */
  proposalEnded(): void {
    this.#forwarded = undefined;
  }

  checkForwarding(nowMs: number, isRunning: boolean): void {
    const forwarded = this.#forwarded;
    if (!forwarded) return;
    const { nodeId, leader = forwarded.to } = this.status!();
    if (!isRunning || leader === forwarded.to) forwarded.replacedAtMs = undefined;
    else if (nowMs - (forwarded.replacedAtMs ??= nowMs) > MAX_WAIT_FOR_FORMER_LEADER_MS) {
      throw new Error(`${nodeId} still waits for ${forwarded.to}, which ${leader} has replaced`);
    }
  }

  /** Holds only if `catchUpBytes` covers all writes of the run. */
  checkRetention(hasEntries: (address: string) => boolean): void {
    for (const [to, index] of this.#snapshots) {
      const { nodeId, role, voters, firstIndex } = this.status!();
      if (role !== "leader" || voters.includes(to) || hasEntries(to)) this.#snapshots.delete(to);
      else if (firstIndex > index + 1) {
        throw new Error(`${nodeId} compacted entries that ${to} needs after its snapshot`);
      }
    }
  }
}
