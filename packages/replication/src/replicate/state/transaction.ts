import { ArrayDraft } from "./array-draft.ts";
import { CollectionDraft } from "./collection-draft.ts";
import { mix } from "./digest.ts";
import {
  type Draft,
  type DraftScope,
  ROOT,
  type Route,
  type Scan,
  usedAfterReturn,
  type Writes,
} from "./draft.ts";
import { Effect } from "./effect.ts";
import { LeafDraft } from "./leaf-draft.ts";
import { ObjectDraft } from "./object-draft.ts";
import { possiblyShared } from "./object-facts.ts";
import { ValueCopier } from "./value-copier.ts";
import { isObject, kindOf } from "./value-kind.ts";

/** The digest of an action that left the state as it was. */
export const UNCHANGED = 0;

/** Two hashes of an action's changes. Replicas agree if either of them matches. */
export interface Hashes {
  /** Covers each write in order, and the path to it. Earlier releases know only this hash. */
  readonly digest: number;
  /** Covers the net change. Compare it with `isSameEffect`. */
  readonly effect: number;
}

/**
 * One action's access to the state.
 *
 * The function receives a view of the root, and a view of each object that it reaches from there.
 * Views track their changes, so the cost of committing, hashing and rolling back depends on what
 * the function touches, not on the size of the state. `detach` copies all that its value contains.
 *
 * Objects that the function creates are not tracked. They are validated and copied at the commit,
 * so `(state.lists[key] ??= []).push(item)` works, and the state shares nothing with the program.
 */
export class Transaction implements DraftScope {
  readonly root: object;
  readonly #drafts: Draft[] = [];
  /**
   * Each draft, by the state's object (`base`) and by the stand-in that the action sees (`view`).
   */
  readonly #draftOf = new Map<object, Draft>();
  readonly #onTouch: ((object: object) => void) | undefined;
  /** The action's own objects that it has written to the state. They get no draft. */
  #created: Set<unknown> | undefined;
  #isOpen = true;
  #wasLastAccessWrite = false;

  /** @param onTouch Called with each object of the state before the action can change it. */
  constructor(state: object, onTouch?: (object: object) => void) {
    this.#onTouch = onTouch;
    this.root = this.#createDraft(state, ROOT).view;
  }

  /** Returns a copy of `value` that remains valid after the transaction has finished. */
  detach<T>(value: T): T {
    if (!isObject(value)) return value;
    const contentsOf = (object: object): object => this.#draftOf.get(object)?.current() ?? object;
    return new ValueCopier({ contentsOf, lenient: true }).copy(value, "the result");
  }

  /** Whether `value` is a Map or Set of the state, with no value read since the last write. */
  mayBeResultOfWrite(value: unknown): boolean {
    return (
      this.#wasLastAccessWrite &&
      isObject(value) &&
      this.#draftOf.get(value) instanceof CollectionDraft
    );
  }

  /**
   * Applies the changes, and returns their hashes.
   *
   * @throws {ReplicationError} `not-storable`. The caller must then call `rollback`.
   */
  commit(): Hashes {
    const writes = new HashedWrites(this.#draftOf);
    for (const draft of this.#drafts) {
      writes.draft = draft;
      draft.prepare(writes);
    }
    const effect = writes.effect.finish();
    this.#isOpen = false;
    for (const draft of this.#drafts) draft.commit();
    return { digest: writes.digest, effect };
  }

  rollback(): void {
    this.#isOpen = false;
    for (const draft of this.#drafts) draft.rollback();
  }

  requireOpen(): void {
    if (!this.#isOpen) throw usedAfterReturn();
  }

  expose(value: unknown, parent: Draft, key: unknown, origin?: number): unknown {
    this.#wasLastAccessWrite = false;
    if (!isObject(value) || this.#created?.has(value)) return value;
    const known = this.#draftOf.get(value);
    if (known) return known.view;
    // Both are hashes of keys from the root: `path` of those that the action followed, and `place`
    // of those that led to the object before the action, if there was only one way to it.
    const { path, place } = parent.route;
    const hasOnePlace = place !== undefined && !possiblyShared.has(value);
    const route = {
      path: mix(path, key),
      place: hasOnePlace ? mix(place, origin ?? key) : undefined,
    };
    return this.#createDraft(value, route).view;
  }

  scan(parent: Draft): Scan {
    return (value, key) => this.expose(value, parent, key);
  }

  unwrap(value: unknown): unknown {
    this.#wasLastAccessWrite = true;
    if (!isObject(value)) return value;
    const draft = this.#draftOf.get(value);
    if (draft) return draft.base;
    (this.#created ??= new Set()).add(value);
    return value;
  }

  #createDraft(base: object, route: Route): Draft {
    this.#onTouch?.(base);
    const kind = kindOf(base);
    let draft: Draft;
    if (kind === "object") draft = new ObjectDraft(base, route, this);
    else if (kind === "array") draft = new ArrayDraft(base as unknown[], route, this);
    else if (kind === "date" || kind === "bytes") draft = new LeafDraft(base as Date, route);
    else draft = new CollectionDraft(base as Set<unknown>, route, this);
    this.#drafts.push(draft);
    this.#draftOf.set(base, draft).set(draft.view, draft);
    return draft;
  }
}

/** Copies the values that an action wrote, and hashes each write with the place where it went. */
class HashedWrites implements Writes {
  /** The draft that is being prepared. */
  draft!: Draft;
  readonly effect: Effect;
  digest = UNCHANGED;
  readonly #draftOf: ReadonlyMap<object, Draft>;
  #copier: ValueCopier | undefined;

  constructor(draftOf: ReadonlyMap<object, Draft>) {
    this.#draftOf = draftOf;
    this.effect = new Effect(draftOf);
  }

  record(value: unknown): void {
    this.digest = mix(mix(this.digest, this.draft.route.path), value);
  }

  adopt(value: unknown, key: unknown): unknown {
    this.record(key);
    this.#copier ??= new ValueCopier({ hashes: true, keep: (object) => this.#existing(object) });
    const copy = this.#copier.copy(
      value,
      () => `the value written to ${JSON.stringify(String(key))}`,
    );
    this.record(this.#copier.digest);
    return copy;
  }

  removed(key: unknown, value: unknown): void {
    this.effect.remove(this.draft.base, key, value);
  }

  added(key: unknown, copy: unknown, rank?: number): void {
    this.effect.add(this.draft.base, key, copy, rank);
  }

  #existing(object: object): object | undefined {
    const draft = this.#draftOf.get(object);
    if (draft) this.record(draft.route.path);
    return draft?.base;
  }
}
