import type { Persisted } from "@quorate/replication/internal";

/** The timeouts and limits of the Raft and Zab cores in the pictures. */
export const CORE_OPTIONS = {
  electionTimeoutMs: 300,
  heartbeatMs: 50,
  maxAppendBytes: 1_000,
  maxInflightMessages: 16,
  maxInflightBytes: 1_000,
  maxUncommittedBytes: 1_000,
} as const;

/** The methods that the cores of Raft, the Synod and Zab have in common. */
interface Core<Message> {
  receive(from: string, message: Message): void;
  persisted(proof: Persisted): void;
  ready(): {
    readonly messages: readonly { readonly to: string; readonly message: Message }[];
    readonly write: { persisted(): Persisted } | undefined;
  };
}

export interface Envelope<Message> {
  readonly from: string;
  readonly to: string;
  readonly message: Message;
}

/**
 * Completes the writes of the cores and passes their messages to `deliver` in the order of sending,
 * until none are left. `deliver` may drop a message by not calling `arrive`.
 */
export function exchange<Message>(
  cores: Readonly<Record<string, Core<Message>>>,
  deliver: (envelope: Envelope<Message>, arrive: () => void) => void,
): void {
  const queue: Envelope<Message>[] = [];
  const collect = (from: string): void => {
    const { messages, write } = cores[from]!.ready();
    for (const { to, message } of messages) queue.push({ from, to, message });
    if (!write) return;
    cores[from]!.persisted(write.persisted());
    collect(from);
  };
  for (const id of Object.keys(cores)) collect(id);
  for (const envelope of queue) {
    deliver(envelope, () => {
      cores[envelope.to]!.receive(envelope.from, envelope.message);
      collect(envelope.to);
    });
  }
}
