import { type Clock, type FileSystem, type Random, systemFileSystem } from "@quorate/runtime";
import { emitWarning } from "@quorate/runtime/internal";
import { is, type OptionRules, type Rule } from "@quorate/runtime/options/internal";
import type { Transport } from "@quorate/transport";
import { backUpToFile, restoreFromFile } from "../backup/backup-file.ts";
import { randomId } from "../broker.ts";
import type { GroupInfo, PartitionLag, TopicInfo } from "../core/queries.ts";
import type { Retention, TopicSettings } from "../core/state.ts";
import { requireName, requireSettings } from "../core/topics.ts";
import { hasCode, validate } from "../queue-error.ts";
import type { LeaderLink } from "./leader-link.ts";
import { requireGroupName } from "./membership.ts";
import { type Codec, json } from "./messages.ts";
import { clientMetrics, type QueueClientMetrics } from "./metrics.ts";
import { Publisher } from "./publisher.ts";
import { isSchema, schemaCodec, type StandardSchema } from "./schema-codec.ts";
import { Topic } from "./topic.ts";

/** Options that `connectMessageQueue` and `createMessageQueue` share. */
export interface ClientOptions {
  /** Distinguishes queues that share a transport. @default "queue" */
  readonly name?: string;
  /**
   * How long a call is retried, in ms. Groups and readers that follow wait without a limit.
   * @default 30_000
   */
  readonly timeoutMs?: number;
}

/** The collaborators of a client. */
export interface ClientDependencies {
  /** The caller starts the transport before connecting, and stops it after closing the client. */
  readonly transport: Transport;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

/** Options for `createTopic`. */
export interface CreateTopicOptions extends TopicSettings {
  /**
   * Groups of workers whose jobs retention spares even before their first worker has joined. They
   * are added to an existing topic too.
   *
   * @default none
   */
  readonly groups?: readonly string[] | undefined;
}

/** `requireSettings` checks the ranges. */
export const SETTINGS_RULES: OptionRules<TopicSettings> = {
  partitions: is.anything,
  retention: {
    ...is.options<Retention>({
      ageMs: is.anything,
      bytes: is.anything,
      byKey: is.boolean,
      tombstoneMs: is.anything,
    }),
    expected: "an object such as { ageMs: 86400000 }",
  },
  maxMessageBytes: is.integer(),
};
const CODEC: Rule = {
  expected: "an object with encode and decode, such as the result of json()",
  // A program that only publishes or only reads may leave one of them out.
  accepts: is.either(is.object("", ["encode"]), is.object("", ["decode"])).accepts,
};

/**
 * Manages topics and groups. While no majority of the nodes is reachable, calls throw `unavailable`
 * or `unknown` after `timeoutMs`.
 */
export class QueueClient implements AsyncDisposable {
  readonly #link: LeaderLink;
  readonly #fileSystem: FileSystem;
  readonly #publishers = new Map<string, Publisher>();
  /** The counts of the publishers that were removed with their topics. */
  #removedCounts = clientMetrics([]);

  constructor(link: LeaderLink, fileSystem: FileSystem = systemFileSystem) {
    this.#fileSystem = fileSystem;
    this.#link = link;
  }

  /** @internal */
  static linkOf(client: QueueClient): LeaderLink {
    return client.#link;
  }

  /**
   * Returns a handle for a topic. Sends no request, so a missing topic is reported on first use.
   *
   * @param codec Converts values to and from bytes. The default is `json()`.
   * @throws {QueueError} `invalid-name`, `invalid-option`.
   */
  topic<T = unknown>(name: string, codec?: Codec<T>): Topic<T>;
  /**
   * Returns a handle whose values are JSON that matches `schema`. `publish` takes the schema's input
   * and throws `invalid-option` if it is invalid. Readers get the schema's output.
   */
  topic<T, Input = T>(name: string, schema: StandardSchema<Input, T>): Topic<T, Input>;
  /** Same as the first form. `Parameters` and `ReturnType` use the last one. */
  topic<T = unknown>(name: string, codec?: Codec<T>): Topic<T>;
  topic(name: string, format: Codec<unknown> | StandardSchema = json()): Topic<unknown> {
    requireName(name);
    const codec = isSchema(format) ? schemaCodec(format) : format;
    validate.argument("codec", codec, CODEC);
    return new Topic(name, codec, this.#link, () => {
      return this.#publishers.getOrInsertComputed(name, () => new Publisher(this.#link, name));
    });
  }

  /**
   * Creates a topic. If it already exists, resolves with `false` and leaves its settings unchanged.
   * It then warns with `QUORATE_QUEUE_SETTINGS` if a given setting differs.
   *
   * @throws {QueueError} `invalid-name`, `invalid-option`, `invalid-partitions`, `too-many`;
   * `other-protocol` if one of the `groups` has subscribers.
   */
  async createTopic(name: string, settings: CreateTopicOptions = {}): Promise<boolean> {
    requireName(name);
    const rules = { ...SETTINGS_RULES, groups: is.arrayOf(is.string) };
    const { groups = [], ...checked } = validatedSettings("createTopic", settings, rules);
    for (const group of groups) requireGroupName(group);
    const id = randomId(this.#link.options.random);
    let isNew = true;
    try {
      await this.#link.call("createTopic", { ...checked, name, id });
      this.#publishers.get(name)?.invalidateTopic();
    } catch (error) {
      if (!hasCode(error, "topic-exists")) throw error;
      isNew = false;
      if (Object.keys(checked).length > 0)
        warnOfOtherSettings(await this.describeTopic(name), checked);
    }
    for (const group of groups) await this.#link.call("addWorkerGroup", { group, topic: name });
    return isNew;
  }

  /**
   * Replaces the given settings; `retention` is replaced as a whole. Partitions can only be added,
   * and keys then map to different partitions.
   *
   * @throws {QueueError} `unknown-topic`, `invalid-option`, `invalid-partitions`, `too-many`;
   * `group-in-use` for more partitions while a topic with keys has ordered workers or their jobs.
   */
  async changeTopic(name: string, settings: TopicSettings): Promise<void> {
    validate.argument("the topic's name", name, is.string);
    validate.argument("settings", settings, is.object());
    await this.#link.call("changeTopic", {
      ...validatedSettings("changeTopic", settings, SETTINGS_RULES),
      name,
    });
    this.#publishers.get(name)?.invalidateTopic();
  }

  /**
   * Deletes a topic with its messages, its job IDs and all groups' positions in it.
   *
   * @throws {QueueError} `unknown-topic`.
   */
  async deleteTopic(name: string): Promise<void> {
    const { id } = await this.describeTopic(name);
    await this.#link.call("deleteTopic", { id });
    const publisher = this.#publishers.get(name);
    if (!publisher?.forgetTopic(id)) return;
    this.#publishers.delete(name);
    // Spreading copies only the numbers. The result itself retains its inputs, and so would retain
    // the counts of every topic that was ever deleted.
    this.#removedCounts = { ...clientMetrics([this.#removedCounts, publisher.metrics()]) };
  }

  /** Returns a topic's settings and offsets. @throws {QueueError} `unknown-topic`. */
  async describeTopic(name: string): Promise<TopicInfo> {
    validate.argument("the topic's name", name, is.string);
    return this.#link.call("topic", { name });
  }

  /** Returns all topics, sorted by name. */
  topics(): Promise<TopicInfo[]> {
    return this.#link.call("topics", {});
  }

  /** Returns all groups, sorted by name. */
  groups(): Promise<GroupInfo[]> {
    return this.#link.call("groups", {});
  }

  /** Returns a group's lag in each partition. @throws {QueueError} `unknown-group`. */
  async lag(group: string): Promise<PartitionLag[]> {
    validate.argument("group", group, is.string);
    return this.#link.call("lag", { name: group });
  }

  /** Returns the counts of this client's published messages. Sends no request. */
  metrics(): QueueClientMetrics {
    const counts = [...this.#publishers.values()].map((publisher) => publisher.metrics());
    return clientMetrics([this.#removedCounts, ...counts]);
  }

  /**
   * Deletes a group's positions and unfinished jobs. Does nothing if the group does not exist.
   *
   * @throws {QueueError} `group-in-use` if the group has members.
   */
  async deleteGroup(group: string): Promise<void> {
    requireGroupName(group);
    await this.#link.call("deleteGroup", { group });
  }

  /**
   * Writes the queue to a new file, atomically and durably. The file includes everything that was
   * acknowledged before the call, and the queue continues to accept writes.
   *
   * @throws {FileSystemError} `already-exists`, or the failure of a write.
   * @throws {QueueError} `unavailable`, `too-large`; `out-of-range` or `unknown-topic` if messages
   * that the backup needs were removed while it ran; `invalid-option` if the queue is encrypted and
   * this client's `fileSystem` is not, unless `plaintext` is set.
   */
  async backup(
    path: string,
    options?: { readonly plaintext?: boolean | undefined },
  ): Promise<void> {
    validate.argument("path", path, is.nonEmptyString);
    const { plaintext = false } = validate.options("backup", options, { plaintext: is.boolean });
    await backUpToFile(this.#link, this.#fileSystem, path, plaintext);
  }

  /**
   * Verifies a file that `backup` wrote, and loads it into a queue that has never had a message.
   *
   * @returns The numbers of `topics`, `messages`, `groups` and `jobs`.
   * @throws {FileSystemError} `not-found`.
   * @throws {QueueError} `not-empty` or `corrupt`, before anything is written; `unavailable`,
   * `unknown`.
   */
  async restore(path: string): Promise<Record<string, number>> {
    validate.argument("path", path, is.nonEmptyString);
    return restoreFromFile(this.#link, this.#fileSystem, path);
  }

  /**
   * Leaves all groups, and waits for running jobs and for the outcomes of published messages. A job
   * must therefore not await it. Each subscriber has `drainTimeoutMs` to commit its current batch.
   */
  async close(): Promise<void> {
    try {
      await Promise.all([...this.#link.users].map((user) => user.stop()));
      await Promise.all([...this.#publishers.values()].map((publisher) => publisher.flush()));
    } finally {
      this.#link.close();
    }
  }

  /** Sets the function that gets the `stopTimeoutMs` of each worker that starts. @internal */
  observeWorkers(observer: (stopTimeoutMs: number) => void): void {
    this.#link.onWorker = observer;
  }

  /** Stops the workers, as `close` does. The client and its subscribers continue. @internal */
  async stopWorkers(): Promise<void> {
    const workers = [...this.#link.users].filter(({ isWorker }) => isWorker);
    await Promise.all(workers.map((worker) => worker.stop()));
  }

  /** Same as `close`. */
  stop(): Promise<void> {
    return this.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Returns only the public settings, so that a caller cannot set a command's internal fields. */
function validatedSettings<Settings extends TopicSettings>(
  owner: string,
  settings: Settings,
  rules: OptionRules<Settings>,
): Settings {
  const checked = validate.options(owner, settings, rules);
  requireSettings(checked);
  return checked;
}

function warnOfOtherSettings(topic: TopicInfo, wanted: TopicSettings): void {
  // The list of keys fixes their order.
  const textOf = (setting: unknown): string =>
    JSON.stringify(setting, ["ageMs", "bytes", "byKey", "tombstoneMs"]);
  const differences = (["partitions", "retention", "maxMessageBytes"] as const)
    .filter((key) => wanted[key] !== undefined && textOf(wanted[key]) !== textOf(topic[key]))
    .map((key) => `${key} is ${textOf(topic[key])}, not ${textOf(wanted[key])}`);
  if (differences.length === 0) return;
  const message = `the topic "${topic.name}" already exists and is unchanged: ${differences.join("; ")}. Call changeTopic to apply the settings`;
  emitWarning("QUORATE_QUEUE_SETTINGS", message, { topic: topic.name });
}
