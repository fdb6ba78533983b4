import { is, type Rule } from "@quorate/runtime/options/internal";
import type { RequestOptions, Transport } from "@quorate/transport";
import type { ClusterIdentity } from "./cluster-identity.ts";
import { decode, encode } from "./codec.ts";
import { PAGE_BYTES } from "./core/page.ts";
import type { SeenState } from "./core/seen.ts";
import type { Change, Dot, Sibling } from "./core/versions.ts";
import { OMITTED, parseNumber, parseObject } from "./encoded-changes.ts";
import { LeaderlessError, validate } from "./leaderless-error.ts";
import {
  type CopyResponse,
  type GetResponse,
  type KeysResponse,
  type MissingResponse,
  type Origin,
  parseCopyResponse,
  parseGetResponse,
  parseKeysResponse,
  parseMissingResponse,
  parseOrigin,
  parseStatusResponse,
  parseWriteResponse,
  protocolOf,
  type Request,
  type StatusResponse,
  unsupportedPeer,
  type WriteRequest,
  type WriteResponse,
} from "./protocol.ts";

type PageRequest = Request & { readonly kind: "missing" | "copy" };
type NodeNames = readonly string[] | (() => readonly string[]);

/** Longest wait for a page or value from a live node. It allows 16 MiB at 0.5 Mbit/s. */
export const MAX_TRANSFER_MS = 300_000;

/** A sync's first part is small, because it is wasted if another sync is as fast. */
const FIRST_PART_BYTES = PAGE_BYTES / 8;

/** Lets a sync fetch a large value in parts, and give way to another sync between them. */
export interface Parts {
  /** Returns the value if this node already has it. */
  find(key: string, dot: Dot): Uint8Array | undefined;
  /** Whether the sync has received nothing yet, so that its speed is unknown. */
  isFirstPage(): boolean;
  /**
   * Called after each part, with the share of a page that it counts as. The next part is requested
   * when this resolves.
   */
  onPart(share: number): Promise<void>;
}

const NAMES = is.arrayOf(is.nonEmptyString);
export const NODES: Rule = is.either({ ...NAMES, expected: "an array of names" }, is.function);

/**
 * Sends requests to the nodes of one store and validates their responses. A node omits values that
 * are too large for its response. They are fetched here, so callers never see `OMITTED`.
 */
export class RemoteNodes {
  /** Set by a node, whose requests must not reach or come back from another store. */
  identity: ClusterIdentity | undefined;
  readonly #nodes: NodeNames;
  readonly #protocol: string;
  readonly #transport: Transport;
  readonly #options: RequestOptions;
  /** For syncs and backups, which have no caller's deadline. `timeoutMs` then limits silence. */
  readonly #transferLimits: RequestOptions;

  constructor(
    { nodes, name }: { readonly nodes: NodeNames; readonly name?: string },
    transport: Transport,
    options: RequestOptions,
  ) {
    if (typeof nodes !== "function") validate.argument("nodes", nodes, NAMES);
    this.#nodes = nodes;
    this.#protocol = protocolOf(name);
    this.#transport = transport;
    this.#options = options;
    this.#transferLimits = { maxTimeoutMs: Math.max(MAX_TRANSFER_MS, options.timeoutMs ?? 0) };
  }

  /** The current members. A name that is listed twice counts once. */
  get names(): readonly string[] {
    if (typeof this.#nodes !== "function") return [...new Set(this.#nodes)];
    const names = this.#nodes();
    validate.argument("the result of nodes()", names, NAMES);
    return [...new Set(names)];
  }

  /** The members other than the local node. */
  get peers(): readonly string[] {
    return this.names.filter((name) => name !== this.#transport.nodeId);
  }

  get maxMessageBytes(): number {
    return this.#transport.maxMessageBytes;
  }

  async get(node: string, key: string): Promise<GetResponse> {
    const request: Request = { kind: "get", key, maxBytes: this.maxMessageBytes };
    const response = parseGetResponse(await this.#request(node, request));
    if (!hasOmitted(response.siblings)) return response;
    return { ...response, siblings: await this.#fetchOmitted(node, key, response.siblings) };
  }

  /** Waits twice the request's timeout, because the node itself waits that long for its peers. */
  async write(node: string, request: WriteRequest): Promise<WriteResponse> {
    return parseWriteResponse(
      await this.#request(node, request, { timeoutMs: 2 * request.timeoutMs }),
    );
  }

  /** Resolves when the changes are on the node's disk. */
  async replicate(
    node: string,
    changes: readonly Change[],
    limits?: RequestOptions,
  ): Promise<void> {
    await this.#request(node, { kind: "take", changes }, limits);
  }

  /** Sends a change that was read from the store `clusterId`. Another store ignores it. */
  async repair(node: string, change: Change, clusterId: number | undefined): Promise<void> {
    await this.#request(node, { kind: "take", changes: [change], clusterId });
  }

  /** Requests a page of the writes that `node` has and `seen` does not cover. */
  async missing(node: string, seen: SeenState, parts?: Parts): Promise<MissingResponse> {
    const request: Request = {
      kind: "missing",
      seen,
      deflate: true,
      maxBytes: this.maxMessageBytes,
    };
    return this.#fetchPage(node, request, parseMissingResponse, parts);
  }

  /** Requests the page of keys that follows `after`, or the first page. */
  async copy(node: string, after: string | undefined, parts?: Parts): Promise<CopyResponse> {
    return this.#fetchPage(node, this.#copyRequest(after), parseCopyResponse, parts);
  }

  /** Same as `copy`, without the values. */
  async keys(node: string, after: string | undefined): Promise<KeysResponse> {
    const request = { ...this.#copyRequest(after), keysOnly: true };
    const page = parseKeysResponse(await this.#request(node, this.#withoutLargeKeys(request)));
    // Only a node that ignores `keysOnly` has values to omit.
    if (page.changes.some(({ versions }) => hasOmitted(versions.siblings)))
      throw unsupportedPeer(node);
    return page;
  }

  async status(node: string, isEmpty = false): Promise<StatusResponse> {
    return parseStatusResponse(await this.#request(node, { kind: "status", isEmpty }));
  }

  #copyRequest(after: string | undefined): PageRequest & { readonly kind: "copy" } {
    const diskTimeoutMs = this.#options.timeoutMs;
    return {
      kind: "copy",
      after: after ?? "",
      resume: after !== undefined,
      diskTimeoutMs,
      deflate: true,
      maxBytes: this.maxMessageBytes,
    };
  }

  /**
   * Makes the node omit the values of a key that is larger than a page, because it omits those of a
   * key that takes over half of `maxBytes`.
   */
  #withoutLargeKeys(request: PageRequest): PageRequest {
    return { ...request, maxBytes: Math.min(this.maxMessageBytes, 2 * PAGE_BYTES) };
  }

  /** Fetches a page with all of its values. With `parts`, large values arrive in parts. */
  async #fetchPage<Page extends Pick<MissingResponse, "changes">>(
    node: string,
    request: PageRequest,
    parse: (response: unknown, from: string) => Page,
    parts?: Parts,
  ): Promise<Page> {
    const sized = parts ? this.#withoutLargeKeys(request) : request;
    const page = parse(await this.#request(node, sized, this.#transferLimits), node);
    try {
      return await this.#withOmittedValues(node, page, parts);
    } catch (error) {
      const isReplaced = error instanceof LeaderlessError && error.code === "interrupted";
      if (!parts || !isReplaced) throw error;
      // The value was overwritten before its last part arrived, which could happen on every
      // attempt. Without `parts`, the page and the values that fit into a message arrive in one
      // response.
      return this.#fetchPage(node, request, parse);
    }
  }

  async #withOmittedValues<Page extends Pick<MissingResponse, "changes">>(
    node: string,
    page: Page,
    parts?: Parts,
  ): Promise<Page> {
    if (!page.changes) return page;
    const changes = [...page.changes];
    for (const [at, { key, dots, versions }] of changes.entries()) {
      if (!hasOmitted(versions.siblings)) continue;
      const siblings = await this.#fetchOmitted(
        node,
        key,
        versions.siblings,
        this.#transferLimits,
        parts,
      );
      changes[at] = { key, dots, versions: { siblings, context: versions.context } };
    }
    return { ...page, changes };
  }

  /** Fetches the values that a response omitted, one after another. */
  async #fetchOmitted(
    node: string,
    key: string,
    omitted: readonly Sibling[],
    limits?: RequestOptions,
    parts?: Parts,
  ): Promise<Sibling[]> {
    const siblings: Sibling[] = [];
    for (const { dot } of omitted) {
      siblings.push({ dot, value: await this.#fetchValue(node, key, dot, limits, parts) });
    }
    return siblings;
  }

  /** Without `parts`, the node sends the whole value in one response, which has no `length`. */
  async #fetchValue(
    node: string,
    key: string,
    dot: Dot,
    limits?: RequestOptions,
    parts?: Parts,
  ): Promise<Uint8Array> {
    const received: Uint8Array[] = [];
    for (let offset = 0; ;) {
      const known = parts?.find(key, dot);
      if (known) return known;
      const maxBytes = parts?.isFirstPage() ? FIRST_PART_BYTES : undefined;
      const request: Request = { kind: "value", key, dot, offset: parts && offset, maxBytes };
      const { value, length } = parseObject(
        "a response",
        await this.#request(node, request, limits),
      );
      if (!(value instanceof Uint8Array)) {
        throw new LeaderlessError("interrupted", `a value on ${node} was replaced during the read`);
      }
      await parts?.onPart(value.length === maxBytes ? maxBytes / PAGE_BYTES : 1);
      if (length === undefined) return value;
      received.push(value);
      offset += value.length;
      if (offset >= parseNumber("length", length)) return Buffer.concat(received);
    }
  }

  async #request(
    node: string,
    request: Request & Origin,
    limits?: RequestOptions,
  ): Promise<unknown> {
    const options = limits ? { ...this.#options, ...limits } : this.#options;
    const { identity } = this;
    const message = encode({ ...request, ...identity?.origin });
    const response = decode(await this.#transport.request(node, this.#protocol, message, options));
    const origin = parseOrigin(response);
    if (!identity || identity.accepts(node, origin)) return response;
    throw identity.mismatch([node], origin.clusterId!);
  }
}

function hasOmitted(siblings: readonly Sibling[]): boolean {
  return siblings.some(({ value }) => value === OMITTED);
}
