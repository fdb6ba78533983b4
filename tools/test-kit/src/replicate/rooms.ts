/** A state with topics, and subscribers that check every update against it. */
import {
  defineState,
  type ReplicatedClient,
  subscribe,
  type TopicUpdate,
} from "@quorate/replication/replicate";
import { withoutFrames } from "../without-frames.ts";

interface Post {
  readonly room: string;
  readonly position: number;
  readonly text: string;
  readonly padding: string;
}

export const ROOMS = ["a", "b", "c"];
/** Nobody subscribes to it. */
export const UNFOLLOWED = "unfollowed topic";
/** Two of these fill a page of events. */
const PADDING = "x".repeat(300_000);
/** Six of these overflow a node's history. */
const BULK = "x".repeat(1_500_000);

/** @param noise Returns a text that is added to a post, and that may differ between runs. */
export function roomsWith(noise: () => string) {
  return defineState({
    state: { rooms: new Map(ROOMS.map((room) => [room, [] as string[]])) },
    events: {} as Post,
    actions: {
      post(state, rooms: string[], id: number, extra: "none" | "padding" | "bulk" | "error") {
        for (const room of rooms) {
          const text = `${id}${noise()}`;
          const position = state.rooms.get(room)!.push(text) - 1;
          this.emit(room, { room, position, text, padding: extra === "padding" ? PADDING : "" });
        }
        const padding = extra === "bulk" ? BULK : "";
        this.emit(UNFOLLOWED, { room: UNFOLLOWED, position: 0, text: "", padding });
        if (extra === "error") throw withoutFrames(new RangeError("refused"));
      },
      postLater(_state, rooms: string[], id: number) {
        this.schedule(`post ${id}`, this.now + 200, "post", rooms, id, "none");
      },
    },
    queries: { posts: (state, room: string) => state.rooms.get(room)! },
    migrate(state: { rooms: Map<string, string[]> }) {
      for (const posts of state.rooms.values()) posts.push("migrated");
      return state;
    },
  });
}

export type Rooms = ReturnType<typeof roomsWith>;
export type RoomTopics = Pick<ReplicatedClient<Rooms>, "actions" | "queries">;

/** The log index of each post that some subscriber has received as an event. */
export class PostIndices {
  readonly #indices = new Map<string, number>();

  get(room: string, position: number): number | undefined {
    return this.#indices.get(`${room}/${position}`);
  }

  record({ room, position }: Post, index: number): void {
    if ((this.get(room, position) ?? index) !== index)
      throw new Error(`post ${position} of ${room} has two indices`);
    this.#indices.set(`${room}/${position}`, index);
  }
}

export class Subscriber {
  readonly room: string;
  gaps = 0;
  readonly #indices: PostIndices;
  readonly #hasQuery: boolean;
  readonly #unsubscribe: () => void;
  /** Every text that it has seen, with its position. */
  readonly #seen: [position: number, text: string][] = [];
  /** Each gap's index, and the number of posts up to it, once that is known. */
  readonly #gaps: { readonly index: number; count: number | undefined }[] = [];
  /** The number of posts so far. Without a query, it is unknown until an event follows a gap. */
  #count: number | undefined;
  #index = -1;
  #isSubscribed = true;

  constructor(
    source: RoomTopics,
    room: string,
    hasQuery: boolean,
    indices: PostIndices,
    after: (error?: unknown) => void,
  ) {
    this.room = room;
    this.#hasQuery = hasQuery;
    this.#indices = indices;
    const listener = (update: TopicUpdate<Post, string[] | undefined>): void => {
      try {
        this.#updated(update);
        after();
      } catch (error) {
        after(error);
      }
    };
    this.#unsubscribe = hasQuery
      ? subscribe(source, room, listener, { query: "posts", args: [room] })
      : subscribe(source, room, listener);
  }

  unsubscribe(): void {
    this.#isSubscribed = false;
    this.#unsubscribe();
  }

  /** Whether it has all `count` posts, as events or within a gap. */
  hasAll(count: number): boolean {
    if (this.#count !== undefined || this.gaps === 0) return this.#count === count;
    return (this.#indices.get(this.room, count - 1) ?? 0) <= this.#index;
  }

  /** @param posts The room's final posts, if every text must be among them. */
  check(posts: readonly string[] | undefined): void {
    const { room } = this;
    const wrong = posts && this.#seen.find(([position, text]) => posts[position] !== text);
    if (wrong) throw new Error(`a subscriber saw a false post ${wrong[0]} of ${room}`);
    for (const { index, count = -1 } of this.#gaps) {
      const [last, next] = [count - 1, count].map((position) => this.#indices.get(room, position));
      if ((last ?? index) > index || (next ?? Infinity) <= index)
        throw new Error(`the gap at index ${index} does not end after ${count} posts of ${room}`);
    }
  }

  #updated(update: TopicUpdate<Post, string[] | undefined>): void {
    if (update.kind === "error") throw update.error;
    if (!this.#isSubscribed) throw new Error("an update has followed the end of its subscription");
    if (update.index < this.#index) throw new Error(`index ${update.index} follows ${this.#index}`);
    this.#index = update.index;
    if (update.kind === "gap") {
      if (this.#hasQuery !== (update.result !== undefined))
        throw new Error("a gap lacks its result");
      this.gaps++;
      this.#count = update.result?.length;
      this.#gaps.push({ index: update.index, count: this.#count });
      this.#seen.push(...(update.result?.entries() ?? []));
      return;
    }
    const { room, position, text } = update.event;
    if (this.gaps === 0 || room !== this.room) throw new Error(`an unexpected event of ${room}`);
    if (position !== (this.#count ?? position))
      throw new Error(`post ${position} of ${room} follows ${this.#count} posts`);
    this.#gaps.at(-1)!.count ??= position;
    this.#count = position + 1;
    this.#seen.push([position, text]);
    this.#indices.record(update.event, update.index);
    // No other listener may see this.
    Object.assign(update.event, { position: -1 });
  }
}
