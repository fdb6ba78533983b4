import { type Clock, type Random, systemClock, systemRandom } from "@quorate/runtime";
import type { Transport } from "@quorate/transport";
import { randomId } from "../broker.ts";
import type { GroupInfo, PartitionLag, TopicInfo } from "../core/queries.ts";
import type { TopicSettings } from "../core/state.ts";
import { requireName, requireSettings } from "../core/topics.ts";
import { hasCode, QueueError, requireInteger } from "../queue-error.ts";
import { LeaderLink } from "./leader-link.ts";
import { requireGroupName } from "./membership.ts";
import { type Codec, json } from "./messages.ts";
import { Publisher } from "./publisher.ts";
import { Topic } from "./topic.ts";

export interface ClientOptions {
  /** Tells queues apart that share a transport. @default "queue" */
  readonly name?: string;
  /** For so long a call is tried. Groups, and readers that follow, wait however long it takes. @default 30_000 */
  readonly timeoutMs?: number;
}

export interface ClientDependencies {
  /** The caller starts it before, and stops it afterwards. */
  readonly transport: Transport;
  /** @default systemClock */
  readonly clock?: Clock;
  /** @default systemRandom */
  readonly random?: Random;
}

export function validatedClientOptions({
  name = "queue",
  timeoutMs = 30_000,
}: ClientOptions): Required<ClientOptions> {
  requireInteger("timeoutMs", timeoutMs, 1);
  return { name, timeoutMs };
}

/**
 * The queue of other processes, for one that keeps nothing itself.
 *
 * @param options.nodes their names on the transport; a function, if they change
 */
export function connectMessageQueue(
  options: ClientOptions & { readonly nodes: readonly string[] | (() => readonly string[]) },
  { transport, clock = systemClock, random = systemRandom }: ClientDependencies,
): QueueClient {
  const { nodes: given } = options;
  const nodes = typeof given === "function" ? given : () => given;
  if (!nodes()?.length) throw new QueueError("invalid-option", "nodes must name at least one");
  return new QueueClient(
    new LeaderLink({ ...validatedClientOptions(options), nodes, transport, clock, random }),
  );
}

/** Topics and groups. Without a majority of the nodes, calls throw `unavailable` or `unknown` after `timeoutMs`. */
export class QueueClient implements AsyncDisposable {
  readonly #link: LeaderLink;
  readonly #publishers = new Map<string, Publisher>();

  constructor(link: LeaderLink) {
    this.#link = link;
  }

  /** @internal */
  static linkOf(client: QueueClient): LeaderLink {
    return client.#link;
  }

  /** Asks nobody: whether it exists shows when it is used. @param codec by default `json()` */
  topic<T = unknown>(name: string, codec: Codec<T> = json()): Topic<T> {
    requireName(name);
    const publisher = this.#publishers.get(name) ?? new Publisher(this.#link, name);
    this.#publishers.set(name, publisher);
    return new Topic(name, codec, this.#link, publisher);
  }

  /** Resolves with false if it exists; it then stays as it is. @throws {QueueError} `invalid-name`, `too-many`. */
  async createTopic(name: string, settings: TopicSettings = {}): Promise<boolean> {
    requireSettings(settings);
    try {
      await this.#link.call("createTopic", {
        ...settings,
        name,
        id: randomId(this.#link.options.random),
      });
      this.#publishers.get(name)?.forget();
      return true;
    } catch (error) {
      if (hasCode(error, "topic-exists")) return false;
      throw error;
    }
  }

  /** Replaces the settings that are given. Partitions can only be added, and keys then go to other ones. */
  async changeTopic(name: string, settings: TopicSettings): Promise<void> {
    requireSettings(settings);
    await this.#link.call("changeTopic", { ...settings, name });
    this.#publishers.get(name)?.forget();
  }

  /** With its messages, and the positions of all groups in it. @throws {QueueError} `unknown-topic`. */
  async deleteTopic(name: string): Promise<void> {
    const { id } = await this.describeTopic(name);
    await this.#link.call("deleteTopic", { id });
  }

  /** @throws {QueueError} `unknown-topic`. */
  describeTopic(name: string): Promise<TopicInfo> {
    return this.#link.call("topic", { name });
  }

  topics(): Promise<TopicInfo[]> {
    return this.#link.call("topics", {});
  }

  groups(): Promise<GroupInfo[]> {
    return this.#link.call("groups", {});
  }

  /** @throws {QueueError} `unknown-group`. */
  lag(group: string): Promise<PartitionLag[]> {
    return this.#link.call("lag", { name: group });
  }

  /** Forgets where it was. @throws {QueueError} `group-in-use`. */
  async deleteGroup(group: string): Promise<void> {
    requireGroupName(group);
    await this.#link.call("deleteGroup", { group });
  }

  /** Leaves all groups, and waits for the jobs that run and the messages that were published. */
  async close(): Promise<void> {
    await Promise.all([...this.#link.users].map((user) => user.stop()));
    await Promise.all([...this.#publishers.values()].map((publisher) => publisher.flush()));
    this.#link.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
