import { DfsError } from "../dfs-error.ts";
import type { DistributedFileSystem } from "../file-system.ts";
import type { FileStatus } from "../open-file.ts";

/** JSON, bytes, neither, or that the client is to ask again with its body. */
export interface Answer {
  readonly status?: number;
  readonly json?: object;
  readonly bytes?: {
    readonly length?: number;
    readonly type: string;
    readonly parts: AsyncGenerator<Uint8Array | string>;
  };
  readonly redirects?: true;
}

export type Operations = Readonly<Record<string, (call: Call) => Promise<Answer> | Answer>>;

/** What Hadoop's clients throw as an exception of this class. */
export class RemoteException extends Error {
  readonly status: number;
  readonly javaClassName: string;

  constructor(status: number, javaClassName: string, message: string) {
    super(message);
    this.status = status;
    this.javaClassName = javaClassName;
  }
}

/** In HDFS's words, by which some clients know it. */
function notFound(path: string): RemoteException {
  return new RemoteException(404, "java.io.FileNotFoundException", `File does not exist: ${path}`);
}

/** One request. Names of parameters, and words among their values, are in any case; unknown ones are passed over. */
export class Call {
  readonly fs: DistributedFileSystem;
  readonly path: string;
  /** Throws when the client has gone before its end. */
  readonly body: AsyncIterable<Uint8Array>;
  readonly #parameters: ReadonlyMap<string, string>;

  constructor(
    fs: DistributedFileSystem,
    path: string,
    query: URLSearchParams,
    body: AsyncIterable<Uint8Array>,
  ) {
    this.fs = fs;
    this.path = path;
    this.body = body;
    this.#parameters = new Map([...query].map(([name, value]) => [name.toLowerCase(), value]));
  }

  /** Who the client says he is. */
  get user(): string {
    return this.text("doas") ?? this.text("user.name") ?? "dr.who";
  }

  get mode(): number | undefined {
    const digits = this.#matching("permission", /^[0-7]{1,5}$/);
    return digits === undefined ? undefined : Number.parseInt(digits, 8);
  }

  text(name: string): string | undefined {
    return this.#parameters.get(name) || undefined;
  }

  number(name: string): number | undefined {
    const digits = this.#matching(name, /^-?\d+$/);
    return digits === undefined ? undefined : Math.min(Number(digits), Number.MAX_SAFE_INTEGER);
  }

  flag(name: string, otherwise: boolean = false): boolean {
    return (this.#matching(name, /^(true|false)$/i) ?? `${otherwise}`).toLowerCase() === "true";
  }

  async status(): Promise<FileStatus> {
    const found = await this.fs.status(this.path);
    if (found) return found;
    throw notFound(this.path);
  }

  #matching(name: string, form: RegExp): string | undefined {
    const value = this.text(name);
    if (value === undefined || form.test(value)) return value;
    throw new DfsError(
      "invalid-option",
      `the parameter ${name} cannot be ${JSON.stringify(value)}`,
    );
  }
}
