import type {
  BackupCluster,
  ClusterLayout,
  Counts,
  Cut,
  SectionPart,
  SectionParts,
} from "../../nodes/backup/backup-cluster.ts";
import { HEADERS, joinParts } from "../../nodes/backup/wire-format.ts";
import { ClusterError } from "../../cluster-error.ts";
import type { FileFormat } from "../../nodes/machines/cluster-file.ts";
import { askGateway, type GatewayOptions, sendToGateway } from "./ask-gateway.ts";
import {
  download,
  GatewayStore,
  headerOf,
  STALL_TIMEOUT_MS,
  TRANSFER_TIMEOUT_MS,
} from "./gateway-store.ts";

/** The timeout exceeds the gateway's own for a cut, and for services to pause. */
const POST = { method: "POST", timeoutMs: 180_000 };

/** Backs up and restores a running cluster through its gateway. */
export class GatewayCluster implements BackupCluster {
  readonly #gateway: GatewayOptions;
  readonly #format: FileFormat<string>;
  readonly #alternative: string | undefined;

  /** @param alternative A command that creates a new cluster from a backup. */
  constructor(gateway: GatewayOptions, format: FileFormat<string>, alternative?: string) {
    this.#alternative = alternative;
    this.#gateway = gateway;
    this.#format = format;
  }

  layout(): Promise<ClusterLayout> {
    return askGateway<ClusterLayout>(this.#gateway, this.#format, "/backup", "shards");
  }

  store(name: string): GatewayStore {
    return new GatewayStore(this.#gateway, this.#format, name);
  }

  cut(): Promise<Cut> {
    return askGateway<Cut>(this.#gateway, this.#format, "/backup/cut", "revisions", POST);
  }

  async exportSection(name: string, position: unknown, since?: unknown): Promise<SectionPart> {
    const call = {
      method: "POST",
      body: { position, since },
      timeoutMs: TRANSFER_TIMEOUT_MS,
      idleTimeoutMs: STALL_TIMEOUT_MS,
    };
    const answer = await sendToGateway(this.#gateway, this.#format, `${pathOf(name)}/export`, call);
    const kind = headerOf(answer, HEADERS.section);
    if (kind === "empty") answer.response.resume();
    return { isFull: kind === "full", isEmpty: kind === "empty", chunks: download(answer) };
  }

  async importSection(name: string, parts: SectionParts): Promise<Counts> {
    const call = { method: "PUT", bytes: () => joinParts(parts), timeoutMs: TRANSFER_TIMEOUT_MS };
    type Imported = { readonly counts: Counts };
    const path = pathOf(name);
    return (await askGateway<Imported>(this.#gateway, this.#format, path, "counts", call)).counts;
  }

  async requireEmpty(): Promise<void> {
    try {
      await this.#restoreStep("check");
    } catch (cause) {
      const isRejected = cause instanceof ClusterError && cause.code === "invalid-option";
      if (!isRejected || this.#alternative === undefined) throw cause;
      const message = `${cause.message}. On one machine, run \`${this.#alternative}\` with a new data directory`;
      throw new ClusterError(cause.code, message, { cause });
    }
  }

  beginRestore(): Promise<void> {
    return this.#restoreStep("begin");
  }

  finishRestore(): Promise<void> {
    return this.#restoreStep("finish");
  }

  async #restoreStep(step: string): Promise<void> {
    const path = `/backup/restore/${step}`;
    await askGateway<{ done: true }>(this.#gateway, this.#format, path, "done", POST);
  }
}

function pathOf(section: string): string {
  return `/backup/sections/${encodeURIComponent(section)}`;
}
