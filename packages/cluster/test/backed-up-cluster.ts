import { type ExtendedKvClient, utf8, withPrefix } from "@quorate/kv";
import { type LocalKv, startLocalKv } from "@quorate/kv/local";
import { readRecords, writeRecords } from "@quorate/runtime/backup-records/internal";
import type { FastifyInstance } from "fastify";
import { backupRoutes } from "../src/gateway/administration/backup-routes.ts";
import { ConnectedCluster } from "../src/nodes/backup/connected-cluster.ts";
import { type NamedSection, type Section, settingsSection } from "../src/nodes/backup/sections.ts";
import { createProblemServer } from "../src/gateway/http/problem-server.ts";

/** A section that holds an append-only list of strings. Its position is the list's length. */
export class ListSection implements Section {
  readonly items: string[] = [];
  /** Runs before each export and import. */
  hook: () => unknown = () => {};

  async capture(): Promise<number> {
    return this.items.length;
  }

  async export(position: unknown, since?: unknown): ReturnType<Section["export"]> {
    await this.hook();
    const items = this.items.slice((since ?? 0) as number, position as number);
    const records = items.map((item) => Buffer.from(item));
    const isFull = since === undefined;
    return { isFull, isEmpty: position === since, chunks: writeRecords("list", records) };
  }

  async isEmpty(): Promise<boolean> {
    return this.items.length === 0;
  }

  async import(parts: Parameters<Section["import"]>[0]): Promise<Record<string, number>> {
    await this.hook();
    for (const open of parts) {
      for await (const record of readRecords("list", open())) this.items.push(utf8(record));
    }
    return { items: this.items.length };
  }
}

interface Options {
  readonly shards?: readonly string[];
  readonly hasList?: boolean;
  readonly placement?: unknown;
  readonly isEncrypted?: boolean;
}

/** Shards, a coordination store, settings and a list in this process, behind a gateway. */
export class BackedUpCluster implements AsyncDisposable {
  readonly stores: Map<string, ExtendedKvClient> = new Map<string, ExtendedKvClient>();
  readonly list: ListSection = new ListSection();
  coordination!: ExtendedKvClient;
  backup!: ConnectedCluster;
  settings: unknown = {};
  port = "";
  readonly #locals: LocalKv[] = [];
  readonly #gateway: FastifyInstance = createProblemServer();

  static async start(options: Options = {}): Promise<BackedUpCluster> {
    const cluster = new BackedUpCluster();
    await cluster.#start(options);
    return cluster;
  }

  async #start(options: Options): Promise<void> {
    const { shards = ["stock", "prices"], hasList = true, placement } = options;
    const connect = async (): Promise<ExtendedKvClient> => {
      const local = await startLocalKv({ keepRevisions: 100 });
      this.#locals.push(local);
      return local.client();
    };
    for (const name of shards) this.stores.set(name, await connect());
    this.coordination = await connect();
    const settings = settingsSection({
      get: async () => this.settings,
      replace: async (config) => (this.settings = config),
    });
    const list: NamedSection = {
      name: "list",
      section: this.list,
      hasHistory: true,
      mayLag: true,
      isAlwaysFull: true,
    };
    const sections = async () => (hasList ? [settings, list] : [settings]);
    const highestToken = async () =>
      Number((await this.stores.get("stock")?.getString("fence")) ?? 0);
    const isEncrypted = () => options.isEncrypted === true;
    this.backup = new ConnectedCluster(
      { shards: this.stores, coordination: this.coordination, sections, isEncrypted },
      { placement, derivedPrefixes: ["derived/"], notIncluded: ["the cat"], highestToken },
    );
    backupRoutes(this.#gateway, this.stores, this.backup);
    this.port = new URL(await this.#gateway.listen({ host: "127.0.0.1", port: 0 })).port;
  }

  get stock(): ExtendedKvClient {
    return this.stores.get("stock")!;
  }

  /** Returns all data, for comparisons. */
  async all(): Promise<readonly string[]> {
    const found = [JSON.stringify(this.settings), ...this.list.items];
    for (const [name, store] of [...this.stores, ["coordination", this.coordination] as const]) {
      const { kvs } = await store.range(withPrefix(""));
      found.push(...kvs.map(({ key, value }) => `${name}: ${utf8(key)} = ${utf8(value)}`));
    }
    return found.filter((line) => !line.startsWith("coordination: quorate/restored"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#gateway.close();
    for (const local of this.#locals) await local[Symbol.asyncDispose]();
  }
}
