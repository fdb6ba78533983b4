import { createEntry, Entries } from "@quorate/replication/internal";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeMembership } from "../src/log/core/configuration.ts";
import {
  decodeMessage as decodeLogMessage,
  encodeMessage as encodeLogMessage,
} from "../src/log/core/message-codec.ts";
import type { Message as LogMessage } from "../src/log/core/message.ts";

const number = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const ballot = fc.record({
  round: fc.integer({ min: 1, max: Number.MAX_SAFE_INTEGER }),
  node: fc.string({ minLength: 1, maxLength: 20 }),
  incarnation: number,
});
const storageIdentity = fc.record({ storageId: number, votes: fc.boolean() });
const entry = fc
  .record({
    term: fc.nat({ max: 2 ** 48 - 1 }),
    kind: fc.constantFrom("noop", "command"),
    payload: fc.uint8Array({ maxLength: 300 }),
  })
  .map(({ term, kind, payload }) => createEntry(term, kind, payload));
const slots = fc.array(fc.record({ slot: number, ballot, entry }), { maxLength: 5 });
const name = fc.string({ minLength: 1 });
const membership = fc.record(
  {
    voters: fc.uniqueArray(
      fc.record({ node: name, storageId: fc.option(number, { nil: undefined }) }),
      {
        minLength: 1,
        maxLength: 5,
        selector: ({ node }) => node,
      },
    ),
    learners: fc.array(name, { minLength: 1, maxLength: 3 }),
  },
  { requiredKeys: ["voters"] },
);
const configurations = fc
  .array(membership, { maxLength: 5 })
  .map((all) => all.map((each, at) => ({ index: 10 * at + 1, ...each })));

function of(type: LogMessage["type"], fields: object): fc.Arbitrary<LogMessage> {
  return fc.record({ type: fc.constant(type), ...fields }) as fc.Arbitrary<LogMessage>;
}

const message: fc.Arbitrary<LogMessage> = fc.oneof(
  of("canvass", { round: number, decided: number }),
  of("canvass-reply", { round: number, granted: fc.boolean(), promised: ballot, storageIdentity }),
  of("prepare", { ballot, from: number }),
  of("promise", { ballot, storageIdentity, from: number, next: number, accepted: slots }),
  of("trimmed", { ballot, base: number }),
  of("take-over", { ballot, isSuccessor: fc.boolean() }),
  of("nack", { ballot, promised: ballot }),
  of("accept", {
    ballot,
    first: number,
    decided: number,
    entries: fc.array(entry, { maxLength: 5 }).map((entries) => Entries.of(entries)),
  }),
  of("accepted", { ballot, storageIdentity, match: number }),
  of("missing", { ballot, storageIdentity, first: number, match: number }),
  of("heartbeat", { ballot, decided: number, readRound: number }),
  of("heartbeat-reply", { ballot, storageIdentity, decided: number, readRound: number }),
  of("configurations", { upTo: number, configurations }),
  of("chosen", { decided: slots }),
);

describe("the log's message codec", () => {
  it("decodes every message to its original", async () => {
    await fc.assert(
      fc.property(message, (sent) => {
        expect(decodeLogMessage(encodeLogMessage(sent))).toEqual(sent);
      }),
    );
  });

  it("rejects a truncated or extended message", async () => {
    await fc.assert(
      fc.property(message, fc.nat(), (sent, cut) => {
        const bytes = encodeLogMessage(sent);
        expect(decodeLogMessage(bytes.subarray(0, cut % bytes.length))).toBeUndefined();
        expect(decodeLogMessage(new Uint8Array([...bytes, 0]))).toBeUndefined();
      }),
    );
  });

  it("never throws on arbitrary bytes", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 100 }), (bytes) => {
        const found = decodeLogMessage(bytes);
        expect(found === undefined || typeof found.type === "string").toBe(true);
      }),
      { numRuns: 2_000 },
    );
  });
});

describe("configuration entries", () => {
  const voters = [
    { node: "ada", storageId: 7 },
    { node: "bob", storageId: undefined },
  ];

  it("keep the bytes of earlier versions if there are no learners", () => {
    const json = new TextDecoder().decode(encodeMembership({ voters, learners: [] }));
    expect(json).toBe('[{"node":"ada","birth":7},{"node":"bob"}]');
  });

  it("show only the voters to a version without learners", () => {
    const json = new TextDecoder().decode(encodeMembership({ voters, learners: ["cyd"] }));
    const listed = JSON.parse(json) as typeof voters;
    expect(listed.map(({ node, birth }) => ({ node, storageId: birth }))).toEqual(voters);
  });

  it.each([
    "{",
    "null",
    "[]",
    "[null]",
    '[{"node":1}]',
    '[{"node":"a","birth":"1"}]',
    '[{"node":"a"},{"node":"a"}]',
    '[{"node":"a","learners":"b"}]',
  ])("make their message invalid if the payload is %s", (json) => {
    const bytes = encodeLogMessage({
      type: "accept",
      ballot: { round: 1, node: "a", incarnation: 1 },
      first: 1,
      decided: 0,
      entries: Entries.of([createEntry(1, "configuration", new TextEncoder().encode(json))]),
    });
    expect(decodeLogMessage(bytes)).toBeUndefined();
  });
});
