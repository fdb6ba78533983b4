import { describe, expect, it } from "vitest";
import { WriteHistory } from "../src/workloads/write-history.ts";
import { checkWatched, type WatchedWrite } from "../src/workloads/check-watched.ts";

/** Acknowledged: `a`, then `b` and `c` concurrently. Indeterminate: `u`. Rejected: `r`. */
function invoked(): WriteHistory["writes"] {
  let sequence = 0;
  const writes = new WriteHistory(() => sequence++);
  writes.settle(writes.invoke("a"), true);
  const [b, c] = [writes.invoke("b"), writes.invoke("c")];
  writes.settle(c, true);
  writes.settle(b, true);
  writes.invoke("u");
  writes.settle(writes.invoke("r"), false);
  return writes.writes;
}

function watched(...names: readonly string[]): WatchedWrite[] {
  return names.map((name, index) => ({ name, revision: index + 1 }));
}

describe("checkWatched", () => {
  it.each([[watched("a", "b", "c")], [watched("a", "c", "b")], [watched("a", "c", "b", "u")]])(
    "accepts acknowledged writes exactly once and indeterminate writes at most once (%j)",
    (events) => {
      expect(checkWatched(invoked(), events)).toEqual([]);
    },
  );

  it.each([
    ["a missing event", watched("a", "c"), ["b was acknowledged but never delivered"]],
    ["a duplicate event", watched("a", "b", "c", "b"), ["b was delivered twice"]],
    [
      "a revision order violation",
      [...watched("a", "b"), { name: "c", revision: 1 }],
      ["c at revision 1 was delivered after b at a later revision"],
    ],
    [
      "a real-time order violation",
      watched("b", "a", "c"),
      ["a was delivered after b, which was invoked later"],
    ],
    [
      "real-time order violations between non-adjacent events",
      watched("u", "b", "c", "a"),
      [
        "b was delivered after u, which was invoked later",
        "c was delivered after u, which was invoked later",
        "a was delivered after u, which was invoked later",
      ],
    ],
    [
      "an event for a rejected write",
      watched("a", "b", "c", "r"),
      ["r was delivered, but its write was rejected or never invoked"],
    ],
  ])("detects %s", (_, events, violations) => {
    expect(checkWatched(invoked(), events)).toEqual(violations);
  });

  it("lists the first 20 violations and counts the rest", () => {
    const undelivered = Array.from({ length: 25 }, (_, index) => ({
      name: `${index}`,
      call: index,
      return: index,
    }));
    const violations = checkWatched(undelivered, []);
    expect(violations).toHaveLength(21);
    expect(violations.at(-1)).toBe("and 5 more");
  });
});
