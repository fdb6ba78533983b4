import { describeValue } from "@quorate/runtime/options/internal";
import type { DistributedFileSystem } from "../file-system.ts";
import type { FileStatus } from "../open-file.ts";
import { FILE_NOT_FOUND, ILLEGAL_ARGUMENT, RemoteException } from "./remote-exception.ts";

/** The outcome of an operation, which determines the HTTP response. */
export type Result =
  | { readonly kind: "empty" | "created" | "redirect" }
  | { readonly kind: "json"; readonly json: object }
  | StreamResult;

export interface StreamResult {
  readonly kind: "stream";
  readonly contentType: string;
  /** The size in bytes, if it is known in advance. */
  readonly length?: number;
  readonly chunks: AsyncGenerator<Uint8Array | string>;
}

export const EMPTY: Result = { kind: "empty" };
export const REDIRECT: Result = { kind: "redirect" };

export function json(value: object): Result {
  return { kind: "json", json: value };
}

/** Handlers by the value of the `op` parameter, in upper case. */
export type Operations = Readonly<Record<string, (call: Call) => Promise<Result> | Result>>;

export interface CallOptions {
  /** The request target, percent-encoded. */
  readonly target: string;
  /** The request body. The iteration throws if the client disconnects before its end. */
  readonly body: AsyncIterable<Uint8Array>;
  /** Whether `OPEN` and `GETFILECHECKSUM` take two steps. */
  readonly redirectsReads: boolean;
}

/** `URL` is not used, because it would resolve `..` and turn backslashes into slashes. */
const TARGET = /^\/webhdfs\/v1(\/[^?]*)?(?:\?(.*))?$/s;
/** The user that HDFS assumes for an anonymous request. */
const DEFAULT_USER = "dr.who";

/**
 * A parsed WebHDFS request. Parameter names and keywords are case-insensitive, unknown parameters
 * are ignored, and an empty value counts as absent. Invalid input throws a `RemoteException`.
 */
export class Call {
  readonly fs: DistributedFileSystem;
  /** The decoded path in the file system. */
  readonly path: string;
  readonly body: AsyncIterable<Uint8Array>;
  readonly #redirectsReads: boolean;
  readonly #query: URLSearchParams;
  readonly #parameters = new Map<string, string>();

  constructor(fs: DistributedFileSystem, { target, body, redirectsReads }: CallOptions) {
    const [isMatch, path = "/", search = ""] = TARGET.exec(target) ?? [];
    if (!isMatch) {
      const message = `unknown URL ${describeValue(target)}; WebHDFS paths start with /webhdfs/v1/`;
      throw new RemoteException(FILE_NOT_FOUND, message);
    }
    this.fs = fs;
    this.path = decodePath(path);
    this.body = body;
    this.#redirectsReads = redirectsReads;
    this.#query = new URLSearchParams(search);
    for (const [name, value] of this.#query) {
      // URLSearchParams replaces invalid UTF-8, which would silently change a path.
      if (value.includes("\uFFFD") && !/%ef%bf%bd/i.test(search)) {
        throw invalidParameter(name, value, "UTF-8");
      }
      this.#parameters.set(name.toLowerCase(), value);
    }
  }

  /** The name of the operation, in upper case. */
  get operation(): string {
    return this.string("op")?.toUpperCase() ?? "";
  }

  /** The user that the client claims to be. It is not authenticated. */
  get user(): string {
    return this.string("doas") ?? this.string("user.name") ?? DEFAULT_USER;
  }

  /** The octal `permission` parameter. */
  get mode(): number | undefined {
    const digits = this.#matching("permission", /^[0-7]{1,5}$/, "an octal number");
    return digits === undefined ? undefined : Number.parseInt(digits, 8);
  }

  /** Whether this is the second step of an operation, which transfers the data. */
  get isDataStep(): boolean {
    return this.boolean("data");
  }

  /** Whether a read must respond with the location of its data instead of the data. */
  get needsReadRedirect(): boolean {
    return this.boolean("noredirect") || (this.#redirectsReads && !this.isDataStep);
  }

  /** The path for use in a URL. It contains only characters that every client leaves alone. */
  get encodedPath(): string {
    return this.path.split("/").map(encodeURIComponent).join("/");
  }

  /** The request target of the second step. */
  get dataTarget(): string {
    const retained = [...this.#query].filter(([name]) => !/^(noredirect|data)$/i.test(name));
    return `/webhdfs/v1${this.encodedPath}?${new URLSearchParams(retained).toString()}&data=true`;
  }

  string(name: string): string | undefined {
    return this.#parameters.get(name) || undefined;
  }

  /** Values above `Number.MAX_SAFE_INTEGER`, such as Java's `Long.MAX_VALUE`, are capped at it. */
  integer(name: string, min: number = 0): number | undefined {
    const expected = `an integer of at least ${min}`;
    const digits = this.#matching(name, /^-?\d+$/, expected);
    if (digits === undefined) return undefined;
    if (Number(digits) < min) throw invalidParameter(name, digits, expected);
    return Math.min(Number(digits), Number.MAX_SAFE_INTEGER);
  }

  boolean(name: string, fallback: boolean = false): boolean {
    const value = this.#matching(name, /^(true|false)$/i, "true or false");
    return value === undefined ? fallback : value.toLowerCase() === "true";
  }

  /** Returns the status of the path, and throws if it does not exist. */
  async status(): Promise<FileStatus> {
    const status = await this.fs.status(this.path);
    if (status) return status;
    // Some clients match HDFS's wording.
    throw new RemoteException(FILE_NOT_FOUND, `File does not exist: ${this.path}`);
  }

  #matching(name: string, pattern: RegExp, expected: string): string | undefined {
    const value = this.string(name);
    if (value === undefined || pattern.test(value)) return value;
    throw invalidParameter(name, value, expected);
  }
}

/** Throws the error response for a required parameter that is absent. */
export function missingParameter(name: string): never {
  throw new RemoteException(ILLEGAL_ARGUMENT, `the parameter ${name} is required`);
}

function invalidParameter(name: string, value: string, expected: string): RemoteException {
  const message = `the parameter ${name} must be ${expected}, not ${describeValue(value)}`;
  return new RemoteException(ILLEGAL_ARGUMENT, message);
}

function decodePath(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    const message = `the path ${describeValue(path)} is not valid percent-encoded UTF-8`;
    throw new RemoteException(ILLEGAL_ARGUMENT, message);
  }
}
