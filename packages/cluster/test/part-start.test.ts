import { expect, it } from "vitest";
import { decodePartStart, encodePartStart } from "../src/nodes/part-start.ts";

it("a part's argument has the field names that a supervisor of 0.2.0 uses", () => {
  const common = { id: "s1", clusterId: "hotel", nodes: {}, settings: {} };
  const start = { ...common, directory: "/data/s1" };
  const sent = { ...common, folder: "/data/s1" };
  expect(JSON.parse(encodePartStart(start))).toEqual(sent);
  expect(decodePartStart(JSON.stringify(sent))).toEqual(start);
});
