import { TransportError } from "@quorate/transport";
import { expect, it } from "vitest";
import { NO_BALLOT } from "../src/core/ballot.ts";
import { KeyCopy } from "../src/register/driver/key-copy.ts";
import type { KeyPage } from "../src/register/storage/register-storage.ts";

const KEYS = ["a", "b", "c", "d", "e"];
const MAX_RESUMES = 10;

type Source = (cursor: number, timeoutMs: number) => KeyPage | TransportError;

/** Copies from one member per source, and returns the keys in the order of their rewrites. */
async function copyFrom(
  sources: readonly Source[],
  commits: (key: string) => boolean = () => true,
): Promise<string[]> {
  const members = sources.map((_, at) => ({ node: `${at}`, storageId: 0, joined: 0 }));
  const next = [{ node: "new", storageId: 1, joined: 1 }];
  const copy = new KeyCopy({ epoch: 1, members, next, forgotten: NO_BALLOT });
  const rewritten: string[] = [];
  for (let resumes = 0; resumes < MAX_RESUMES; resumes++) {
    const fence = await copy.resume({
      maxOperations: 2,
      list: async (node, cursor, timeoutMs) => {
        const page = sources[Number(node)]!(cursor, timeoutMs);
        return page instanceof TransportError ? page : { ...page, forgotten: NO_BALLOT };
      },
      rewrite: async (key) => (rewritten.push(key), commits(key)),
      progressed: () => {},
      isCanceled: () => false,
    });
    if (fence) return rewritten;
  }
  throw new Error("the copy does not finish");
}

function onePage(keys: readonly string[]): () => KeyPage {
  return () => ({ keys, next: undefined });
}

it("each key of a majority of the old members is copied once", async () => {
  const sources = [["a", "b"], ["b", "c"], ["d"]].map(onePage);
  expect(await copyFrom(sources)).toEqual(["a", "b", "c"]);
});

it("only the rewrite that failed is repeated", async () => {
  const failing = new Set(["c"]);
  const rewritten = await copyFrom([onePage(KEYS)], (key) => !failing.delete(key));
  expect(rewritten.join("")).toBe("abcdce");
});

it("a page that takes ten seconds arrives", async () => {
  const slow: Source = (_, timeoutMs) =>
    timeoutMs < 10_000 ? new TransportError("timeout", "too slow") : onePage(KEYS)();
  expect(await copyFrom([slow])).toEqual(KEYS);
});

it("a scan continues after a page without keys", async () => {
  const pages = [{ keys: ["a"], next: 1 }, { keys: [], next: 2 }, onePage(["b"])()];
  expect(await copyFrom([(cursor) => pages[cursor]!])).toEqual(["a", "b"]);
});
