import { is, type Rule } from "@quorate/runtime/options";
import type { RequestOptions, Transport } from "@quorate/transport";
import { decode, encode } from "./codec.ts";
import type { SeenState } from "./core/seen.ts";
import type { Change, Sibling } from "./core/versions.ts";
import { OMITTED, parseObject } from "./encoded-changes.ts";
import { LeaderlessError, validate } from "./leaderless-error.ts";
import {
  type CopyResponse,
  type GetResponse,
  type MissingResponse,
  parseCopyResponse,
  parseGetResponse,
  parseMissingResponse,
  parseStatusResponse,
  parseWriteResponse,
  protocolOf,
  type Request,
  type StatusResponse,
  type WriteRequest,
  type WriteResponse,
} from "./protocol.ts";

type NodeNames = readonly string[] | (() => readonly string[]);

/** Longest wait for a page or value from a live node. It allows 16 MiB at 0.5 Mbit/s. */
export const MAX_TRANSFER_MS = 300_000;

const NAMES = is.arrayOf(is.nonEmptyString);
export const NODES: Rule = is.either({ ...NAMES, expected: "an array of names" }, is.function);

/** Sends requests to the nodes of one store and validates their responses. */
export class RemoteNodes {
  readonly #nodes: NodeNames;
  readonly #protocol: string;
  readonly #transport: Transport;
  readonly #options: RequestOptions;
  /** For syncs and backups, which have no caller's deadline. `timeoutMs` then limits silence. */
  readonly #transfer: RequestOptions;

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
    this.#transfer = { maxTimeoutMs: Math.max(MAX_TRANSFER_MS, options.timeoutMs ?? 0) };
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

  async missing(node: string, seen: SeenState): Promise<MissingResponse> {
    const maxBytes = this.maxMessageBytes;
    const request: Request = { kind: "missing", seen, deflate: true, maxBytes };
    const response = parseMissingResponse(await this.#request(node, request, this.#transfer));
    if (!response.changes) return response;
    return { ...response, changes: await this.#complete(node, response.changes) };
  }

  /** Requests the page of keys that follows `after`, or the first page. */
  async copy(node: string, after: string | undefined, keysOnly?: true): Promise<CopyResponse> {
    const request: Request = {
      kind: "copy",
      after: after ?? "",
      resume: after !== undefined,
      keysOnly,
      diskTimeoutMs: this.#options.timeoutMs,
      deflate: true,
      maxBytes: this.maxMessageBytes,
    };
    const limits = keysOnly ? undefined : this.#transfer;
    const response = parseCopyResponse(await this.#request(node, request, limits));
    return { ...response, changes: await this.#complete(node, response.changes) };
  }

  async status(node: string, recoveringAs?: string): Promise<StatusResponse> {
    return parseStatusResponse(await this.#request(node, { kind: "status", recoveringAs }));
  }

  async #complete(node: string, changes: readonly Change[]): Promise<readonly Change[]> {
    const complete = [...changes];
    for (const [at, { key, dots, versions }] of changes.entries()) {
      if (!hasOmitted(versions.siblings)) continue;
      const siblings = await this.#fetchOmitted(node, key, versions.siblings, this.#transfer);
      complete[at] = { key, dots, versions: { siblings, context: versions.context } };
    }
    return complete;
  }

  /** Fetches the values of a key that is larger than a message, one request per value. */
  async #fetchOmitted(
    node: string,
    key: string,
    omitted: readonly Sibling[],
    limits?: RequestOptions,
  ): Promise<Sibling[]> {
    const siblings: Sibling[] = [];
    for (const { dot } of omitted) {
      const response = await this.#request(node, { kind: "value", key, dot }, limits);
      const { value } = parseObject("a response", response);
      if (!(value instanceof Uint8Array)) {
        throw new LeaderlessError("interrupted", `a value on ${node} was replaced during the read`);
      }
      siblings.push({ dot, value });
    }
    return siblings;
  }

  async #request(node: string, request: Request, limits?: RequestOptions): Promise<unknown> {
    const options = limits ? { ...this.#options, ...limits } : this.#options;
    return decode(await this.#transport.request(node, this.#protocol, encode(request), options));
  }
}

function hasOmitted(siblings: readonly Sibling[]): boolean {
  return siblings.some(({ value }) => value === OMITTED);
}
