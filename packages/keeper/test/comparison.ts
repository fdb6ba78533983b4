// Sends the same random requests to ZooKeeper and to a keeper, and compares all that they return.
import { seededRandom } from "@quorate/runtime";
import { inspect } from "node:util";
import { expect } from "vitest";
import { type Acl, type AclEntry, OPEN_ACL } from "../src/core/acl.ts";
import { OPCODE, PERMISSION, STATUS } from "../src/protocol/codes.ts";
import { digestOf } from "../src/server/connection.ts";
import {
  authenticate,
  create,
  FLAG,
  multi,
  RawClient,
  type Request,
  request,
} from "./raw-client.ts";
import { startTestKeeper } from "./test-keeper.ts";

/** The requests that a run may contain. */
export interface Scope {
  /** ACLs that deny reading. */
  readonly hiddenZnodes: boolean;
  /** Watches and `exists`. */
  readonly watches: boolean;
  /** Several kinds of watch in one connection, their separate removal, and `checkWatches`. */
  readonly mixedWatches: boolean;
  readonly create2InMulti: boolean;
}

type Step = { readonly session: number } & (
  | { readonly kind: "call"; readonly request: Request }
  | { readonly kind: "close" }
  /** Resumes the session, and restores watches as of the step `since`. */
  | { readonly kind: "reconnect"; readonly since: number; readonly watches: string[][] }
);

export const SESSIONS = 4;
const CREDENTIALS = ["ada:one", "bob:two", "ada:other"];
const PING = request(OPCODE.ping);

/** Returns the statuses and the types of events that occurred. */
export async function compare(
  port: number,
  seed: string,
  steps: number,
  scope: Scope,
): Promise<Set<number | string>> {
  const keeper = await startTestKeeper({ containerIntervalMs: 2 ** 31 - 1 });
  const root = `/${seed}`;
  const [theirs, ours] = await Promise.all([Side.open(port, root), Side.open(keeper.port, root)]);
  const next = generator(seed, root, scope);
  const seen = new Set<number | string>();
  for (let at = 0; at < steps; at++) {
    const step = next(at);
    const [expected, actual] = await Promise.all([theirs.run(step), ours.run(step)]);
    expect(actual, `seed ${seed}, step ${at}: ${inspect(step, { depth: null })}`).toEqual(expected);
    seen.add(actual.status);
    for (const event of actual.events.flat()) seen.add(event.split(" ")[0]!);
  }
  await Promise.all([theirs.close(), ours.close()]);
  return seen;
}

/** One server's sessions. It replaces zxids and session IDs with numbers that both servers share. */
export class Side {
  readonly #port: number;
  readonly #clients: RawClient[] = [];
  readonly #sessionIds = [0n];
  /** The last zxid after each step. */
  readonly #zxids: number[] = [];

  constructor(port: number) {
    this.#port = port;
  }

  static async open(port: number, root: string): Promise<Side> {
    const side = new Side(port);
    for (let session = 0; session < SESSIONS; session++) await side.#open(session);
    side.#zxids.push((await side.#clients[0]!.call(create(root))).zxid);
    return side;
  }

  async run(step: Step): Promise<{ status: number; body: unknown; events: string[][] }> {
    const clients = this.#clients;
    const previous = clients[step.session]!;
    let sent = step.kind === "call" ? step.request : request(OPCODE.closeSession);
    if (step.kind === "reconnect") {
      await previous.disconnect();
      clients[step.session] = await RawClient.open(this.#port, previous.session);
      const type = step.watches.length > 3 ? OPCODE.setWatches2 : OPCODE.setWatches;
      sent = request(type, BigInt(this.#zxids[step.since]!), ...step.watches);
    }
    const { status, body } = await clients[step.session]!.call(sent);
    if (step.kind === "close") {
      await previous.disconnect();
      await this.#open(step.session);
    }
    // A step's events precede the response to a later ping.
    const pings = await Promise.all(clients.map((client) => client.call(PING)));
    this.#zxids.push(pings[0]!.zxid);
    const events = clients.map((client) => client.events.splice(0));
    // The order in which a session's znodes are deleted, or missed events are sent, is unspecified.
    if (step.kind !== "call") for (const each of events) each.sort();
    const text = JSON.stringify(body, (key, value) => this.#normalize(key, value));
    return { status, body: JSON.parse(text), events };
  }

  async close(): Promise<void> {
    await Promise.all(this.#clients.map((client) => client.disconnect()));
  }

  async #open(session: number): Promise<void> {
    const client = (this.#clients[session] = await RawClient.open(this.#port));
    this.#sessionIds.push(client.session.id);
  }

  #normalize(key: string, value: unknown): unknown {
    if (key.endsWith("zxid")) return this.#zxids.findIndex((zxid) => zxid >= (value as number));
    if (key === "owner") return this.#sessionIds.indexOf(value as bigint);
    // A keeper has no `ip` scheme.
    if (key === "names") return (value as string[]).filter((name) => !name.startsWith("ip:"));
    // ZooKeeper expands `auth` in the order of a hash table.
    if (key === "acl") return (value as Acl).map((entry) => Object.values(entry).join()).toSorted();
    return value;
  }
}

export function generator(seed: string, root: string, scope: Scope): (at: number) => Step {
  const random = seededRandom(seed);
  const below = (limit: number): number => Math.floor(random.next() * limit);
  const pick = <T>(...items: T[]): T => items[below(items.length)]!;
  const some = <T>(limit: number, make: () => T): T[] =>
    Array.from({ length: below(limit + 1) }, make);
  const goodPath = (): string =>
    root +
    pick("/a", "/a", "/b", "/é") +
    pick("", "", "", "/a", "/b", "/a/a", `/a000000000${below(3)}`);
  const badPath = (): string =>
    pick(
      "a",
      "a/b",
      goodPath() + pick("/", "//a", "/.", "/..", "/./a", "\0", "\u0001", "/\uFFF0", "/😀"),
    );
  const path = (): string => (below(15) === 0 ? badPath() : goodPath());
  const readPath = (): string => (below(8) === 0 ? root : path());
  const data = (): string | null => pick(null, "", `value ${below(1_000)}`);
  const version = (): number => pick(-1, -1, -1, -1, 0, 0, 1, 2, -2);
  const entry = (): AclEntry => {
    const permissions = pick(PERMISSION.all, below(32));
    if (below(10) === 0)
      return {
        permissions,
        ...pick(
          { scheme: "world", id: "ada" },
          { scheme: "other", id: "x" },
          { scheme: "digest", id: pick("ada", "ada:", ":x", "a:b:c", "a:b:") },
        ),
      };
    const id = digestOf(Buffer.from(pick(...CREDENTIALS)));
    return {
      permissions,
      ...pick(
        { scheme: "digest", id },
        { scheme: "auth", id: "" },
        { scheme: "world", id: "anyone" },
      ),
    };
  };
  const acl = (): Acl => {
    if (below(3) > 0) return OPEN_ACL;
    const entries = some(3, entry);
    if (scope.hiddenZnodes || entries.length === 0) return entries;
    return [...entries, { ...OPEN_ACL[0]!, permissions: PERMISSION.read }];
  };
  const creation = (hasStat: boolean, badFlags = [-1, 5, 6, 7]): Request => {
    const flags =
      below(30) === 0 ? pick(...badFlags) : pick(0, 0, 0, 0, 1, 1, 3, 3, 2, FLAG.container);
    const made = create(path(), data(), flags, acl());
    return hasStat || flags === FLAG.container ? made : { ...made, type: OPCODE.create };
  };
  const removal = (): Request => request(OPCODE.delete, path(), version());
  const update = (): Request => request(OPCODE.setData, path(), data(), version());
  const check = (): Request => request(OPCODE.check, path(), version());
  // ZooKeeper cannot parse a multi with invalid flags, and a keeper reports the part that has them.
  const part = (): Request =>
    pick(() => creation(scope.create2InMulti && below(2) === 0, [0]), removal, update, check)();

  return (at) => {
    const session = below(SESSIONS);
    // Unless they are mixed, session 0 has the persistent watches, and session 1 the recursive ones.
    const hasOneTime = scope.watches && (scope.mixedWatches || session > 1);
    const hasMode = (mode: number): boolean =>
      scope.watches && (scope.mixedWatches || session === mode);
    const roll = below(100);
    if (roll < 2) return { session, kind: "close" };
    if (roll < 5) {
      const lists = [hasOneTime, hasOneTime, hasOneTime, hasMode(0), hasMode(1)].slice(
        0,
        pick(3, 5),
      );
      const watches = lists.map((isUsed) => (isUsed ? some(2, goodPath) : []));
      return { session, kind: "reconnect", since: Math.max(0, at - below(30)), watches };
    }
    const read = (...types: number[]): Request =>
      request(pick(...types), readPath(), hasOneTime && below(2) === 0);
    const watching = (): Request => {
      const mode = below(2);
      if (hasMode(mode) && below(2) === 0)
        return request(OPCODE.addWatch, pick(root, goodPath(), goodPath()), mode);
      const kind = scope.mixedWatches ? 1 + below(5) : hasOneTime ? 1 + below(3) : 3;
      const isCheck = scope.mixedWatches && below(2) === 0;
      return request(
        isCheck ? OPCODE.checkWatches : OPCODE.removeWatches,
        pick(root, goodPath(), goodPath()),
        kind,
      );
    };
    const make = pick(
      () => creation(true),
      () => creation(false),
      () => creation(false),
      removal,
      removal,
      update,
      () => request(OPCODE.setAcl, path(), { acl: acl() }, version()),
      () => multi(some(3, part)),
      () => read(OPCODE.getData, OPCODE.getChildren, OPCODE.getChildren2),
      () => read(scope.watches ? OPCODE.exists : OPCODE.getData, OPCODE.getChildren2),
      () => request(pick(OPCODE.getAcl, OPCODE.getAllChildrenNumber), readPath()),
      () =>
        multi(
          some(3, () => read(OPCODE.getData, OPCODE.getChildren)),
          OPCODE.multiRead,
        ),
      watching,
      watching,
      () =>
        pick(
          authenticate(pick(...CREDENTIALS)),
          authenticate(pick(...CREDENTIALS)),
          request(OPCODE.whoAmI),
          request(OPCODE.sync, path()),
          request(OPCODE.getEphemerals, pick("/", "", " ", goodPath())),
        ),
    );
    return { session, kind: "call", request: make() };
  };
}

/** What a set of runs must contain, so that agreement means something. */
export const OUTCOMES: readonly (number | string)[] = [
  STATUS.ok,
  STATUS.badArguments,
  STATUS.noNode,
  STATUS.noAuth,
  STATUS.badVersion,
  STATUS.noChildrenForEphemerals,
  STATUS.nodeExists,
  STATUS.notEmpty,
  STATUS.invalidAcl,
  STATUS.noWatcher,
  "created",
  "deleted",
  "changed",
  "children",
];
