/**
 * The records of one saga in the decision store. The first write to a key wins. A claim is a lease
 * on the saga: the process that writes the next claim number holds it. The open record is claim 0.
 *
 * | key                        | record                                                        |
 * | -------------------------- | ------------------------------------------------------------- |
 * | `saga/open/NAME/ID`        | The input and the step list. Removed when the saga ends.      |
 * | `saga/steps/NAME/ID/STEP`  | The step's result or failure. For the last step, the end.     |
 * | `saga/undone/NAME/ID/STEP` | Exists once the step is compensated.                          |
 * | `saga/claims/NAME/ID/N`    | The owner of the Nth claim, from 1 on.                        |
 * | `saga/released/NAME/ID/N`  | Exists if the owner of the Nth claim has ended its work.      |
 * | `saga/resumed/NAME/ID/N`   | The Nth takeover in a row that no process has survived yet.   |
 * | `saga/error/NAME/ID`       | The last error of a step or compensation that is retried.     |
 * | `saga/over/NAME/ID`        | The end.                                                      |
 */
import { describeValue, messageOf } from "@quorate/runtime/options/internal";
import { codeField } from "../failure-reason.ts";
import { decodeValue, encodeValue } from "../stored-value.ts";
import { TransactionsError } from "../transactions-error.ts";
import type { SagaStore } from "./saga-environment.ts";
import {
  initialProgress,
  type SagaProgress,
  type StepFailure,
  type StepList,
  type StoredResult,
} from "./saga-progress.ts";

/** Identifies a saga. */
export interface SagaRef {
  /** The name under which the saga is defined. */
  readonly saga: string;
  readonly id: string;
}

/** The record with which a saga starts. Earlier versions wrote no step list. */
export interface OpenRecord extends Partial<StepList> {
  readonly input?: unknown;
  /**
   * Whether idempotency keys are `COORDINATOR/NAME/ID/STEP`, and not `ID/STEP` as up to 0.2.0. If so,
   * `steps` starts with `NAMED_KEYS_STEP`.
   */
  readonly hasNamedKeys?: boolean;
  /** Random ID of the `run` that wrote the record. */
  readonly owner: string;
}

/** How a step ended. `owner` identifies the claim that wrote the record. */
export interface StepRecord {
  readonly result?: unknown;
  /** Set if the step succeeded, and its result could not be stored. */
  readonly unstored?: string;
  readonly failure?: string;
  /** The `code` of the error whose message is `failure`. */
  readonly code?: string;
  readonly owner?: string;
}

/** How a saga ended. */
export type EndRecord = { readonly inputHash?: string } & (
  | {
      readonly kind: "finished";
      readonly results: Readonly<Record<string, unknown>>;
      /** By step name, the reason why a result is missing from `results`. */
      readonly unstored?: Readonly<Record<string, string>>;
    }
  | ({ readonly kind: "undone" | "abandoned" } & StepFailure)
);

/** The last error of a step or compensation that must succeed. */
export interface ErrorRecord {
  readonly step: string;
  readonly isCompensating: boolean;
  readonly message: string;
  /** Set if a retry cannot help. Recovery then leaves the saga to an operator. */
  readonly isStuck: boolean;
}

/** A claim's number, and the time since it was written. */
export interface ClaimAge {
  readonly number: number;
  readonly ageMs: number;
}

/**
 * The first item of a stored step list, which readers skip. It makes release 0.2.0 refuse the saga
 * by name, instead of repeating a step under another idempotency key.
 */
const NAMED_KEYS_STEP = "(needs a release after 0.2.0)";
const OPEN_SAGAS = "saga/open/";
const RELEASES = "saga/released/";

/** Lists the open sagas of all names, the oldest first. */
export async function listOpenSagas(
  store: SagaStore,
): Promise<readonly (SagaRef & { readonly ageMs: number })[]> {
  const records = await store.list(OPEN_SAGAS);
  const open = records.map(({ key, ageMs }) => {
    const [saga = "", ...id] = key.slice(OPEN_SAGAS.length).split("/");
    return { saga, id: id.join("/"), ageMs };
  });
  return open.toSorted((one, other) => other.ageMs - one.ageMs);
}

/** Returns the number of each saga's newest released claim, by `keyOf`. */
export async function listReleases(store: SagaStore): Promise<ReadonlyMap<string, number>> {
  const releases = new Map<string, number>();
  for (const { key } of await store.list(RELEASES)) {
    const slash = key.lastIndexOf("/");
    const saga = key.slice(RELEASES.length, slash);
    releases.set(saga, Math.max(Number(key.slice(slash + 1)), releases.get(saga) ?? 0));
  }
  return releases;
}

/** Identifies a saga in a map. */
export function keyOf({ saga, id }: SagaRef): string {
  return `${saga}/${id}`;
}

/** Names a saga in a message. */
export function describeSaga({ saga, id }: SagaRef): string {
  return `the saga ${saga} ${describeValue(id)}`;
}

/** Reads and writes the records of one saga. Each write returns the record that won. */
export class SagaJournal {
  readonly ref: SagaRef;
  readonly #store: SagaStore;

  constructor(ref: SagaRef, store: SagaStore) {
    this.ref = ref;
    this.#store = store;
  }

  /** Prefixes that cover all records of the saga, and those of IDs that start with its ID. */
  get prefixes(): readonly string[] {
    const single = ["open", "over", "error"].map((kind) => this.#key(kind));
    const series = ["steps", "undone", "claims", "released", "resumed"].map((kind) =>
      this.#key(kind, ""),
    );
    return [...single, ...series];
  }

  open(start: OpenRecord & StepList): Promise<OpenRecord> {
    const record = { ...start, steps: [NAMED_KEYS_STEP, ...start.steps], hasNamedKeys: true };
    return this.#write([this.#key("open")], record, isOpenRecord);
  }

  findOpen(): Promise<OpenRecord | undefined> {
    return this.#find(this.#key("open"), isOpenRecord);
  }

  /** Removes the open record. Call it only when the end is recorded. */
  close(): Promise<void> {
    return this.#store.remove(this.#key("open"));
  }

  findEnd(): Promise<EndRecord | undefined> {
    return this.#find(this.#key("over"), isEndRecord);
  }

  recordEnd(end: EndRecord): Promise<EndRecord> {
    return this.#write([this.#key("over")], end, isEndRecord);
  }

  /** Records how a step ended. An `EndRecord` also ends the saga, in the same atomic write. */
  recordStep(step: string, record: StepRecord | EndRecord): Promise<StepRecord | EndRecord> {
    const keys = [this.#key("steps", step), ...("kind" in record ? [this.#key("over")] : [])];
    return this.#write(keys, record, isStepOrEndRecord);
  }

  async recordCompensation(step: string): Promise<void> {
    await this.#store.decide([this.#key("undone", step)], "undone");
  }

  /**
   * Reads the state of the steps.
   *
   * @param defined Stands in for the step list if the open record has none.
   */
  async readProgress(open: OpenRecord, defined: StepList): Promise<SagaProgress> {
    const { pivot } = open;
    const steps = open.steps?.slice(open.hasNamedKeys ? 1 : 0);
    const progress = initialProgress(steps ? { steps, pivot } : defined);
    // Without a stored step list, the definition may have changed since the saga started. Recorded
    // steps that the loop does not reach show that, and are returned as `unexpected`. They are
    // listed before the loop, so that a step that is recorded concurrently is not among them.
    const recorded = new Set(steps ? [] : await this.#listSteps(defined));
    for (const step of progress.steps) {
      const key = this.#key("steps", step);
      const record = await this.#find<StepRecord | EndRecord>(key, isStepOrEndRecord);
      recorded.delete(step);
      if (!record || "kind" in record) break;
      if (record.failure !== undefined) {
        progress.failure = { step, reason: record.failure, ...codeField(record) };
        break;
      }
      const { result, unstored } = record;
      const stored: StoredResult =
        unstored === undefined ? { text: encodeValue(result, "a result") } : { unstored };
      progress.results.set(step, stored);
    }
    if (progress.failure) {
      const prefix = this.#key("undone", "");
      const compensated = await this.#store.list(prefix);
      for (const { key } of compensated) progress.compensated.add(key.slice(prefix.length));
    }
    return { ...progress, unexpected: [...recorded] };
  }

  /** Returns whether `owner` holds the claim `number`. */
  async recordClaim(number: number, owner: string): Promise<boolean> {
    return (await this.#store.decide([this.#key("claims", String(number))], owner)) === owner;
  }

  /** Lists the claims after the first one, the newest first. */
  listClaims(): Promise<readonly ClaimAge[]> {
    return this.#listNumbered("claims");
  }

  /** Returns the newest claim, or `undefined` if there is no claim and no open record. */
  async newestClaim(): Promise<ClaimAge | undefined> {
    const [newest] = await this.listClaims();
    if (newest) return newest;
    const openKey = this.#key("open");
    const open = (await this.#store.list(openKey)).find(({ key }) => key === openKey);
    return open && { number: 0, ageMs: open.ageMs };
  }

  removeClaim(number: number): Promise<void> {
    return this.#store.remove(this.#key("claims", String(number)));
  }

  async recordRelease(claim: number): Promise<void> {
    await this.#store.decide([this.#key("released", String(claim))], "released");
  }

  async isReleased(claim: number): Promise<boolean> {
    return (await this.#store.find([this.#key("released", String(claim))])) !== undefined;
  }

  removeRelease(claim: number): Promise<void> {
    return this.#store.remove(this.#key("released", String(claim)));
  }

  async recordTakeover(number: number): Promise<void> {
    await this.#store.decide([this.#key("resumed", String(number))], "resumed");
  }

  async countTakeovers(): Promise<number> {
    return (await this.#listNumbered("resumed"))[0]?.number ?? 0;
  }

  async removeTakeovers(): Promise<void> {
    for (const { number } of await this.#listNumbered("resumed")) {
      await this.#store.remove(this.#key("resumed", String(number)));
    }
  }

  findError(): Promise<ErrorRecord | undefined> {
    return this.#find(this.#key("error"), isErrorRecord);
  }

  async replaceError(record: ErrorRecord | undefined): Promise<void> {
    await this.#store.remove(this.#key("error"));
    if (record) await this.#write([this.#key("error")], record, isErrorRecord);
  }

  /** Lists a series of numbered records, the highest number first. */
  async #listNumbered(kind: string): Promise<readonly ClaimAge[]> {
    const prefix = this.#key(kind, "");
    const records = await this.#store.list(prefix);
    // The prefix of the ID "a" also matches the records of the ID "a/b".
    return records
      .filter(({ key }) => /^\d+$/.test(key.slice(prefix.length)))
      .map(({ key, ageMs }) => ({ number: Number(key.slice(prefix.length)), ageMs }))
      .toSorted((one, other) => other.number - one.number);
  }

  async #listSteps(defined: StepList): Promise<readonly string[]> {
    const prefix = this.#key("steps", "");
    const names = (await this.#store.list(prefix)).map(({ key }) => key.slice(prefix.length));
    // A name with "/" that is not defined belongs to a saga with a longer ID.
    return names.filter((name) => !name.includes("/") || defined.steps.includes(name));
  }

  async #write<T>(keys: readonly string[], record: T, isValid: RecordCheck): Promise<T> {
    const text = encodeValue(record, `a record of the saga ${this.ref.saga}`);
    const stored = await this.#store.decide(keys, text);
    return stored === text ? record : (this.#parse(stored, isValid) as T);
  }

  async #find<T>(key: string, isValid: RecordCheck): Promise<T | undefined> {
    const stored = await this.#store.find([key]);
    return stored === undefined ? undefined : (this.#parse(stored, isValid) as T);
  }

  #parse(text: string, isValid: RecordCheck): unknown {
    try {
      const record = decodeValue(text);
      if (isObject(record) && isValid(record)) return record;
      throw new Error("the record has unexpected fields");
    } catch (cause) {
      const message = `cannot read a record of ${describeSaga(this.ref)}: ${messageOf(cause)}`;
      throw new TransactionsError("unsuitable", message, { cause });
    }
  }

  #key(kind: string, part?: string): string {
    const key = `saga/${kind}/${this.ref.saga}/${this.ref.id}`;
    return part === undefined ? key : `${key}/${part}`;
  }
}

type Fields = Readonly<Record<string, unknown>>;
type RecordCheck = (record: Fields) => boolean;

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}

function isOptionalString(value: unknown): boolean {
  return value === undefined || typeof value === "string";
}

function isOpenRecord(record: Fields): boolean {
  const { steps = [], pivot } = record;
  const areNames = Array.isArray(steps) && steps.every((name) => typeof name === "string");
  return areNames && isOptionalString(pivot);
}

function isEndRecord(record: Fields): boolean {
  const { kind, results, step } = record;
  if (kind === "finished") return isObject(results);
  return (kind === "undone" || kind === "abandoned") && typeof step === "string";
}

function isStepOrEndRecord(record: Fields): boolean {
  return "kind" in record ? isEndRecord(record) : isOptionalString(record["unstored"]);
}

function isErrorRecord(record: Fields): boolean {
  return typeof record["step"] === "string" && typeof record["message"] === "string";
}
