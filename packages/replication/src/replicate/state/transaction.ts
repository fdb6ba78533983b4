import { ReplicationError } from "../../replication-error.ts";
import { ArrayDraft } from "./array-draft.ts";
import { CollectionDraft } from "./collection-draft.ts";
import { mix } from "./digest.ts";
import type { Draft, DraftScope, Writes } from "./draft.ts";
import { LeafDraft } from "./leaf-draft.ts";
import { ObjectDraft } from "./object-draft.ts";
import { ValueCopier } from "./value-copier.ts";
import { isObject, kindOf } from "./value-kind.ts";

/** The digest of an action that left the state as it was. */
export const UNCHANGED = 0;

/**
 * One action's or query's access to the state.
 *
 * The function receives a view of the root, and a view of each object that it reaches from there.
 * Views track their changes, so the cost of committing, hashing and rolling back depends on what
 * the function touches, not on the size of the state.
 *
 * Objects that the function creates are not tracked. They are validated and copied at the commit,
 * so `(state.lists[key] ??= []).push(item)` works, and the state shares nothing with the program.
 */
export class Transaction implements DraftScope {
  readonly root: object;
  readonly #drafts: Draft[] = [];
  /** Each draft, by its base and by its view. */
  readonly #draftOf = new Map<object, Draft>();
  #created: Set<unknown> | undefined;
  #isOpen = true;

  constructor(state: object) {
    this.root = this.#createDraft(state, 0).view;
  }

  /** Returns a copy of `value` that remains valid after the transaction has finished. */
  detach<T>(value: T): T {
    if (!isObject(value)) return value;
    const contentsOf = (object: object): object => this.#draftOf.get(object)?.current() ?? object;
    return new ValueCopier({ contentsOf, lenient: true }).copy(value, "the result");
  }

  /**
   * Applies the changes, and returns their 32-bit digest.
   *
   * @throws {ReplicationError} `not-storable`. The caller must then call `rollback`.
   */
  commit(): number {
    const writes = new HashedWrites(this.#draftOf);
    for (const draft of this.#drafts) {
      writes.path = draft.path;
      draft.prepare(writes);
    }
    this.#isOpen = false;
    for (const draft of this.#drafts) draft.commit();
    return writes.digest;
  }

  rollback(): void {
    this.#isOpen = false;
    for (const draft of this.#drafts) draft.rollback();
  }

  requireOpen(): void {
    if (this.#isOpen) return;
    throw new ReplicationError(
      "invalid-option",
      "the state was used after its action or query had returned; return plain data, " +
        "for example [...map.keys()] instead of an iterator",
    );
  }

  expose(value: unknown, parent: Draft, key: unknown): unknown {
    if (!isObject(value) || this.isNew(value)) return value;
    return (this.#draftOf.get(value) ?? this.#createDraft(value, mix(parent.path, key))).view;
  }

  unwrap(value: unknown): unknown {
    if (!isObject(value)) return value;
    const draft = this.#draftOf.get(value);
    if (draft) return draft.base;
    (this.#created ??= new Set()).add(value);
    return value;
  }

  isNew(value: unknown): boolean {
    return this.#created?.has(value) ?? false;
  }

  #createDraft(base: object, path: number): Draft {
    const kind = kindOf(base);
    let draft: Draft;
    if (kind === "object") draft = new ObjectDraft(base, path, this);
    else if (kind === "array") draft = new ArrayDraft(base as unknown[], path, this);
    else if (kind === "date" || kind === "bytes") draft = new LeafDraft(base as Date, path);
    else draft = new CollectionDraft(base as Set<unknown>, path, this);
    this.#drafts.push(draft);
    this.#draftOf.set(base, draft).set(draft.view, draft);
    return draft;
  }
}

/** Copies the values that an action wrote, and hashes each write with the place where it went. */
class HashedWrites implements Writes {
  /** The path of the draft that is being prepared. */
  path = 0;
  digest = UNCHANGED;
  readonly #draftOf: ReadonlyMap<object, Draft>;
  #copier: ValueCopier | undefined;

  constructor(draftOf: ReadonlyMap<object, Draft>) {
    this.#draftOf = draftOf;
  }

  record(value: unknown): void {
    this.digest = mix(mix(this.digest, this.path), value);
  }

  adopt(value: unknown, key: unknown): unknown {
    this.record(key);
    this.#copier ??= new ValueCopier({ keep: (object) => this.#existing(object) });
    const copy = this.#copier.copy(value, `the value written to ${JSON.stringify(String(key))}`);
    this.record(this.#copier.digest);
    return copy;
  }

  #existing(object: object): object | undefined {
    const draft = this.#draftOf.get(object);
    if (draft) this.record(draft.path);
    return draft?.base;
  }
}
