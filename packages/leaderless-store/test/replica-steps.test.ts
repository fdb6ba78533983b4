import { expect, it } from "vitest";
import { FullCopy } from "../src/core/full-copy.ts";
import { Replica } from "../src/core/replica.ts";

/** More than two steps, and more than four chunks of recent writes. */
const KEYS = Array.from({ length: 4_500 }, (_, at) => `key ${at}`);

function write(replica: Replica, key: string, text?: string) {
  const value = text === undefined ? undefined : Buffer.from(text);
  const change = replica.prepareWrite(key, value, replica.get(key).context);
  replica.apply([change]);
  return change;
}

function contentsOf(replica: Replica): string[] {
  return [...replica.scan()].flatMap(({ key, versions }) =>
    versions.siblings.map(({ value }) => `${key}=${Buffer.from(value).toString()}`),
  );
}

it.each([3, KEYS.length])(
  "a peer catches up in several steps while writes to %i keys continue",
  (keys) => {
    const [source, peer] = [new Replica("a"), new Replica("b")];
    for (const at of KEYS.keys()) write(source, KEYS[at % keys], `${at}`);
    const ends = [0, 1, 2].map((step) => {
      write(source, KEYS[step], step === 1 ? undefined : "later");
      const page = source.missing(peer.seen, { maxBytes: Infinity })!;
      peer.apply(page.changes);
      source.forget([peer.clock]);
      return page.isLast;
    });
    expect(ends).toEqual([false, false, true]);
    expect(contentsOf(peer)).toEqual(contentsOf(source));
    expect([...source.recentWrites()]).toEqual([]);
  },
);

it("a full copy drops deleted keys in several steps, despite new and delayed writes", () => {
  const [source, peer] = [new Replica("a"), new Replica("b")];
  const old = new Map(KEYS.map((key) => [key, write(source, key, "old")]));
  peer.apply([...old.values()]);
  for (const key of KEYS) write(source, key);
  const origin = { incarnation: "a", evictions: source.evictions };
  const copy = new FullCopy(source.clock, origin);
  copy.add({ changes: [], isLast: true }, origin);
  for (const [rewritten, delayed] of peer.finishCopy(copy)) {
    peer.apply([write(source, rewritten, "new"), old.get(delayed)!]);
  }
  for (const _ of peer.prune()) peer.apply([write(source, `new ${source.size}`, "new")]);
  expect(contentsOf(peer)).toEqual(contentsOf(source));
  expect([...peer.scan()]).toHaveLength(3 + 3);
});
