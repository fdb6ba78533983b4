import { type BackupPart, KvError, type KvErrorCode, KvStateMachine } from "@quorate/kv";
import { messageOf } from "@quorate/runtime/options/internal";
import type { BackupStore } from "../../nodes/backup/backup-cluster.ts";
import { HEADERS } from "../../nodes/backup/wire-format.ts";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import {
  Conflict,
  type GatewayAnswer,
  type GatewayCall,
  type GatewayOptions,
  sendToGateway,
} from "./ask-gateway.ts";

/** Timeout for one export or import, which may send a large store over a slow network. */
export const TRANSFER_TIMEOUT_MS: number = 7 * 24 * 3_600_000;
/** An export fails if no byte arrives for this long, before or during the response. */
export const STALL_TIMEOUT_MS = 600_000;

/** Exports and imports a store of a running cluster through its gateway. */
export class GatewayStore implements BackupStore {
  readonly #request: (query: string, call: GatewayCall) => Promise<GatewayAnswer>;

  constructor(gateway: GatewayOptions, format: FileFormat<string>, name: string) {
    const path = `/stores/${encodeURIComponent(name)}/backup`;
    this.#request = async (query, call) => {
      try {
        const options = { timeoutMs: TRANSFER_TIMEOUT_MS, ...call };
        return await sendToGateway(gateway, format, path + query, options);
      } catch (error) {
        if (!(error instanceof Conflict)) throw error;
        throw new KvError(error.problem["code"] as KvErrorCode, `${name}: ${error.message}`);
      }
    };
  }

  async exportFrom(revision: number): Promise<BackupPart> {
    const answer = await this.#request(`?from=${revision}`, { idleTimeoutMs: STALL_TIMEOUT_MS });
    const { headers } = answer.response;
    const hashes = headers[HEADERS.hashes] as string | undefined;
    const [start, end] = hashes?.split(",").map((hash) => hash || undefined) ?? [];
    return {
      storeId: headers[HEADERS.storeId] as string | undefined,
      fromRevision: Number(headerOf(answer, HEADERS.from)),
      revision: Number(headerOf(answer, HEADERS.revision)),
      aboutBytes: Number(headerOf(answer, HEADERS.about)),
      mark: headerOf(answer, HEADERS.mark),
      after: headers[HEADERS.after] as string | undefined,
      ...(hashes !== undefined && { stateHashes: async () => ({ start, end }) }),
      [Symbol.asyncIterator]: () => download(answer),
    };
  }

  /** Builds the state in memory, and sends it as one full part. */
  async importFrom(
    parts: readonly AsyncIterable<Uint8Array>[],
    options: Parameters<BackupStore["importFrom"]>[1] = {},
  ): Promise<void> {
    const { onProgress, ...moment } = options;
    const store = new KvStateMachine();
    await store.importFrom(parts, { ...moment, keepHistory: false });
    async function* bytes(): AsyncGenerator<Uint8Array> {
      const part = store.exportFrom(0);
      let sent = 0;
      for await (const chunk of part) {
        yield chunk;
        sent += chunk.length;
        onProgress?.(sent, part.aboutBytes);
      }
    }
    const { response } = await this.#request("", { method: "PUT", bytes });
    response.resume();
  }
}

/** @throws {ClusterError} `not-running` if the header is missing: another program responded. */
export function headerOf({ url, response }: GatewayAnswer, name: string): string {
  const value = response.headers[name];
  if (typeof value === "string") return value;
  response.destroy();
  throw new ClusterError("not-running", `the response of ${url} is not a backup`);
}

/** Reads a response body. @throws {ClusterError} `not-ready` if it is cut off or stalls. */
export async function* download({ url, response }: GatewayAnswer): AsyncGenerator<Uint8Array> {
  try {
    yield* response as AsyncIterable<Uint8Array>;
  } catch (cause) {
    const message = `the export from ${url} was interrupted: ${messageOf(cause)}`;
    throw new ClusterError("not-ready", message, { cause });
  }
}
