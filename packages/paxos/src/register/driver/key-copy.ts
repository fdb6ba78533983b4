import { TransportError } from "@quorate/transport";
import { type Ballot, higherBallot } from "../../core/ballot.ts";
import type { RegisterConfig } from "../core/register-config.ts";
import type { Keys } from "./member-protocol.ts";

/** The coordinator's services that a copy uses. */
export interface KeyCopyParts {
  readonly maxOperations: number;
  /** Requests a page of a member's keys. */
  readonly list: (
    node: string,
    cursor: number,
    timeoutMs: number,
  ) => Promise<Keys | TransportError>;
  /** Writes a key's current value again, and resolves to whether that committed. */
  readonly rewrite: (key: string) => Promise<boolean>;
  /** Called whenever the remaining work has decreased. */
  readonly progressed: () => void;
  readonly isCanceled: () => boolean;
}

/** Maximum number of keys that are copied concurrently. */
const MAX_CONCURRENT_COPIES = 256;
/** Timeout for a page of keys, in ms. It doubles each time that it expires. */
const PAGE_TIMEOUT_MS = { first: 1_000, max: 32_000 } as const;
/** Memory for the names of copied keys. Further keys are copied once per member that lists them. */
const MAX_REMEMBERED_BYTES = 128 * 1024 * 1024;
/** Approximate heap size of a remembered key without its characters. */
const KEY_OVERHEAD_BYTES = 48;

/** An old member, and the position in its keys. */
interface Source {
  readonly node: string;
  cursor: number;
  timeoutMs: number;
}

/**
 * Rewrites every key that a quorum of the old members stores, so that a majority of the new members
 * accepts all values chosen before one joint configuration. It keeps its progress after a failure.
 *
 * A key counts as copied only when its rewrite has committed. An old member's acceptance in the
 * joint epoch is not enough, because that proposal may never reach the new members.
 */
export class KeyCopy {
  readonly config: RegisterConfig;
  readonly #sources: readonly Source[];
  readonly #copied = new Set<string>();
  #rememberedBytes = 0;
  readonly #finished = new Set<Source>();
  #forgotten: Ballot;

  constructor(config: RegisterConfig) {
    this.config = config;
    this.#forgotten = config.forgotten;
    const timeoutMs = PAGE_TIMEOUT_MS.first;
    this.#sources = config.members.map(({ node }) => ({ node, cursor: 0, timeoutMs }));
  }

  /**
   * Continues the copy. Returns the highest garbage-collection fence in the quorum, or undefined if
   * it must be called again.
   */
  async resume(parts: KeyCopyParts): Promise<Ballot | undefined> {
    for (const source of this.#sources) {
      if (!this.#finished.has(source)) {
        const fence = await this.#copyFrom(source, parts);
        if (!fence) continue;
        this.#forgotten = higherBallot(this.#forgotten, fence);
        this.#finished.add(source);
      }
      if (2 * this.#finished.size > this.#sources.length) return this.#forgotten;
    }
    return undefined;
  }

  /** Rewrites the keys of one member. Returns its fence, or undefined if keys remain. */
  async #copyFrom(source: Source, parts: KeyCopyParts): Promise<Ballot | undefined> {
    while (!parts.isCanceled()) {
      const page = await parts.list(source.node, source.cursor, source.timeoutMs);
      if (page instanceof TransportError) {
        if (page.code === "timeout") {
          source.timeoutMs = Math.min(2 * source.timeoutMs, PAGE_TIMEOUT_MS.max);
        }
        return undefined;
      }
      if (!(await this.#copyPage(page.keys, parts))) return undefined;
      if (page.next === undefined) return page.forgotten;
      parts.progressed();
      source.cursor = page.next;
    }
    return undefined;
  }

  /** Rewrites the keys that are not copied yet, and returns whether all of them committed. */
  async #copyPage(listed: readonly string[], parts: KeyCopyParts): Promise<boolean> {
    const concurrency = Math.min(MAX_CONCURRENT_COPIES, parts.maxOperations);
    const keys = listed.filter((key) => !this.#copied.has(key));
    for (let at = 0; at < keys.length; at += concurrency) {
      if (parts.isCanceled()) return false;
      const some = keys.slice(at, at + concurrency);
      const outcomes = await Promise.all(some.map((key) => this.#copy(key, parts)));
      if (!outcomes.every(Boolean)) return false;
    }
    return true;
  }

  async #copy(key: string, parts: KeyCopyParts): Promise<boolean> {
    if (!(await parts.rewrite(key))) return false;
    if (this.#rememberedBytes < MAX_REMEMBERED_BYTES) {
      this.#rememberedBytes += KEY_OVERHEAD_BYTES + key.length;
      this.#copied.add(key);
      parts.progressed();
    }
    return true;
  }
}
