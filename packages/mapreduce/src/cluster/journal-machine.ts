/** @ts-ignore An app may lack this optional peer. Only a doc comment reaches the declarations. */
import type { Committed, StateMachine } from "@quorate/replication";
import { decode, encode } from "./json-bytes.ts";
import { JOURNAL_COMMAND, JOURNAL_SNAPSHOT_LINE } from "./message-rules.ts";

/** A command in the replicated log. */
export type JournalCommand =
  | { readonly kind: "open"; readonly journal: string }
  | {
      readonly kind: "append";
      readonly journal: string;
      readonly epoch: number;
      /** The record's index in the journal, which makes a retry idempotent. */
      readonly at: number;
      readonly record: string;
    }
  | { readonly kind: "remove"; readonly journal: string };

export type JournalResponse =
  | { readonly kind: "done"; readonly epoch: number }
  /** Another master has opened the journal since. */
  | { readonly kind: "fenced"; readonly epoch: number };

type SnapshotLine = [name: string, epoch: number, records: string[]];

interface StoredJournal {
  epoch: number;
  readonly records: string[];
}

/** The replicated state machine that stores masters' journals. See `ReplicatedJournal`. */
export class JournalMachine implements StateMachine {
  readonly concurrentSnapshots: boolean = true;
  /** @internal */
  readonly borrowsCommands?: boolean = true;
  #journals = new Map<string, StoredJournal>();

  apply(entries: readonly Committed[]): Uint8Array[] {
    return entries.map(({ command }) => {
      const parsed = parseCommand(command);
      return encode(parsed ? this.#execute(parsed) : { kind: "invalid" });
    });
  }

  /** Returns a journal's records, or an empty array if the journal does not exist. */
  records(journal: string): readonly string[] {
    return [...(this.#journals.get(journal)?.records ?? [])];
  }

  snapshot(): AsyncIterable<Uint8Array> {
    const chunks = [...this.#journals].map(([name, { epoch, records }]) =>
      new TextEncoder().encode(`${JSON.stringify([name, epoch, records])}\n`),
    );
    return (async function* () {
      yield* chunks;
    })();
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const decoder = new TextDecoder();
    let text = "";
    for await (const chunk of chunks) text += decoder.decode(chunk, { stream: true });
    const journals = new Map<string, StoredJournal>();
    for (const line of text.split("\n").filter((each) => each !== "")) {
      const [name, epoch, records] = decode(
        Buffer.from(line),
        JOURNAL_SNAPSHOT_LINE,
      ) as SnapshotLine;
      journals.set(name, { epoch, records });
    }
    this.#journals = journals;
  }

  #execute(command: JournalCommand): JournalResponse {
    const stored = this.#journals.get(command.journal) ?? { epoch: 0, records: [] };
    if (command.kind === "remove") {
      this.#journals.delete(command.journal);
      return { kind: "done", epoch: stored.epoch };
    }
    if (command.kind === "open") {
      stored.epoch++;
      this.#journals.set(command.journal, stored);
      return { kind: "done", epoch: stored.epoch };
    }
    if (command.epoch !== stored.epoch) return { kind: "fenced", epoch: stored.epoch };
    // A gap means that the journal was removed and recreated, which restarts its epochs.
    if (command.at > stored.records.length) return { kind: "fenced", epoch: stored.epoch };
    // An owner appends sequentially, so a record that is already at this index is the same one.
    if (command.at === stored.records.length) stored.records.push(command.record);
    return { kind: "done", epoch: stored.epoch };
  }
}

/** Returns `undefined` for a malformed command, because throwing would stop every replica. */
function parseCommand(bytes: Uint8Array): JournalCommand | undefined {
  try {
    return decode(bytes, JOURNAL_COMMAND) as JournalCommand;
  } catch {
    return undefined;
  }
}
