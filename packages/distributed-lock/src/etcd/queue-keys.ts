import type { IKeyValue } from "etcd3";
import type { Blockers, Contender, ContenderKey } from "../store/coordination-store.ts";

const SHARED = "~shared";

/**
 * The key layout. A contender's key is `<queue>/<lease in hex>`, as in `etcdctl lock` and Go's
 * concurrency package. Later contenders of one session append `.<number>`, and readers append
 * `~shared`. Contenders are ordered by create revision, which is also the token. A key with more
 * path segments, such as `<queue>/a/b`, belongs to another queue.
 */
export class QueueKeys {
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
  }

  keyOf({ queue, id, role }: ContenderKey): string {
    return `${this.#root}${queue}/${id}${role === "shared" ? SHARED : ""}`;
  }

  /** Key of the tombstone that makes later joins of this place fail. It has the session's lease. */
  leftKeyOf({ queue, sessionId, id }: ContenderKey): string {
    return `${this.#root}quorate-left/${sessionId}/${id}/${queue}`;
  }

  /**
   * Key of a queue's record. Any key that contains a slash looks like a contender of some lock. The
   * control character makes that lock's name invalid, so the record cannot block a real lock.
   */
  recordKeyOf(queue: string): string {
    return `${this.#root}quorate-records\u001f/${encodeURIComponent(queue)}`;
  }

  prefixOf(queue: string): string {
    return `${this.#root}${queue}/`;
  }

  isIn(queue: string, key: string): boolean {
    const prefix = this.prefixOf(queue);
    return key.startsWith(prefix) && !key.includes("/", prefix.length);
  }

  refOf(queue: string, { key, create_revision }: IKeyValue): string {
    return `${key.toString().slice(this.prefixOf(queue).length)}@${create_revision}`;
  }

  /**
   * Returns the refs of the blockers in `entries` that joined before the revision `before`. Both
   * `entries` and the result are ordered newest first.
   */
  aheadIn(
    queue: string,
    entries: readonly IKeyValue[],
    before: string,
    { roles, limit }: Blockers,
  ): readonly string[] {
    const ahead: string[] = [];
    for (const entry of entries) {
      if (ahead.length === limit) break;
      const isAhead = BigInt(entry.create_revision) < BigInt(before);
      if (!isAhead || !this.hasRole(entry.key, roles)) continue;
      if (this.isIn(queue, entry.key.toString())) ahead.push(this.refOf(queue, entry));
    }
    return ahead;
  }

  hasRole(key: Buffer, roles: Blockers["roles"]): boolean {
    return roles === "any" || !key.toString().endsWith(SHARED);
  }

  parseRef(queue: string, ref: string): { readonly key: string; readonly revision: string } {
    const at = ref.lastIndexOf("@");
    return { key: `${this.prefixOf(queue)}${ref.slice(0, at)}`, revision: ref.slice(at + 1) };
  }

  contenderOf(queue: string, entry: IKeyValue): Contender {
    const name = entry.key.toString().slice(this.prefixOf(queue).length);
    const isShared = name.endsWith(SHARED);
    return {
      queue,
      sessionId: sessionOf(entry.lease),
      id: isShared ? name.slice(0, -SHARED.length) : name,
      role: isShared ? "shared" : "exclusive",
      token: BigInt(entry.create_revision),
      ref: this.refOf(queue, entry),
      metadata: entry.value.toString(),
    };
  }
}

export function sessionOf(leaseId: string): string {
  return BigInt(leaseId).toString(16);
}

export function leaseOf(sessionId: string): string {
  return BigInt(`0x${sessionId}`).toString();
}

/**
 * Returns the exclusive end of the range with this prefix. UTF-8 has no byte 0xff, so incrementing
 * the last byte cannot overflow.
 */
export function endOf(prefix: string): Buffer {
  const end = Buffer.from(prefix);
  end[end.length - 1]! += 1;
  return end;
}
