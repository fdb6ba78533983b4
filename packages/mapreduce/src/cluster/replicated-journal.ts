/** @ts-ignore An app may lack this optional peer. Only a doc comment reaches the declarations. */
import type { ReplicatedLog } from "@quorate/replication";
import { type Clock, pause, systemClock } from "@quorate/runtime";
import { is } from "@quorate/runtime/options/internal";
import { MapReduceError, validate } from "../mapreduce-error.ts";
import type { JobJournal, OpenedJournal } from "./job-journal.ts";
import { decode, encode } from "./json-bytes.ts";
import type { JournalResponse, JournalCommand, JournalMachine } from "./journal-machine.ts";
import { JOURNAL_RESPONSE } from "./message-rules.ts";
import { packed, unpacked } from "./packed-record.ts";

/** Maximum number of times to propose a command after an unknown outcome or an overload. */
const MAX_PROPOSALS = 10;
const RETRY_DELAY_MS = 100;

/**
 * A journal in a `ReplicatedLog`, so that a master can be restarted on another machine. Run the
 * master on the log's leader (`log.onLeader`).
 *
 * Opening the journal starts a new epoch and fences earlier owners: the log rejects their appends.
 * If two masters run concurrently, only the newer one can make decisions.
 */
export class ReplicatedJournal implements JobJournal {
  readonly #log: ReplicatedLog<JournalMachine>;
  readonly #journal: string;
  readonly #clock: Clock;
  readonly #closed = new AbortController();
  #epoch = 0;
  #length = 0;
  /** The latest append. Each waits for the previous one, so that retries cannot reorder them. */
  #last: Promise<void> = Promise.resolve();

  constructor(log: ReplicatedLog<JournalMachine>, journal: string, clock: Clock = systemClock) {
    validate.argument("log", log, is.object("a ReplicatedLog", ["propose", "read"]));
    validate.argument("journal", journal, is.string);
    validate.argument("clock", clock, is.clock("setTimer"));
    this.#log = log;
    this.#journal = journal;
    this.#clock = clock;
  }

  async open(): Promise<OpenedJournal> {
    const { epoch } = await this.#propose({ kind: "open", journal: this.#journal });
    this.#epoch = epoch;
    const { value } = await this.#log.read((machine) => machine.records(this.#journal));
    this.#length = value.length;
    return { epoch, records: value.map((record) => unpacked(new TextEncoder().encode(record))) };
  }

  append(record: Uint8Array): Promise<void> {
    const at = this.#length++;
    const text = new TextDecoder().decode(record);
    const command = { kind: "append", journal: this.#journal, at, record: text } as const;
    this.#last = this.#last.then(async () => {
      const whole = { ...command, epoch: this.#epoch };
      const response = await this.#propose(whole, () => ({
        ...whole,
        record: new TextDecoder().decode(packed(Buffer.from(text))),
      }));
      if (response.kind === "fenced") throw failed("another master has taken over the job");
    });
    return this.#last;
  }

  /** Deletes the journal. Call it only when no master will be started for this job again. */
  async remove(): Promise<void> {
    await this.#propose({ kind: "remove", journal: this.#journal });
  }

  async close(): Promise<void> {
    this.#closed.abort();
  }

  /** @param smaller Creates the command to propose if the log rejects `command` as too large. */
  async #propose(
    command: JournalCommand,
    smaller?: () => JournalCommand,
  ): Promise<JournalResponse> {
    const bytes = encode(command);
    const { signal } = this.#closed;
    let reason = "";
    for (let tries = 0; tries < MAX_PROPOSALS && !signal.aborted; tries++) {
      const outcome = await this.#log.propose(bytes, { signal });
      if (outcome.kind === "committed")
        return decode(outcome.result, JOURNAL_RESPONSE) as JournalResponse;
      reason = outcome.reason;
      if (reason === "too-large" && smaller) return this.#propose(smaller());
      if (reason === "not-leader" || reason === "stopped" || reason === "too-large") break;
      await pause(this.#clock, RETRY_DELAY_MS, [signal]);
    }
    throw failed(`cannot commit to the replicated log: ${signal.aborted ? "closed" : reason}`);
  }
}

function failed(message: string): MapReduceError {
  return new MapReduceError("journal-failed", message);
}
