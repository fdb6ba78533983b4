import { expect, it } from "vitest";
import { featureRules, FEATURES } from "../src/features.ts";

const { founded, set } = featureRules(FEATURES, ["shard-1"], ["n1"]);

it("switching a feature raises the revision", () => {
  expect(founded).toMatchObject({ revision: 1, features: { acceptOrders: true } });
  const changed = set(founded, "features.acceptOrders", "false");
  expect(changed).toMatchObject({ revision: 2, features: { acceptOrders: false } });
});

it.each([
  ["features.teleport", "true", "the settings are features.acceptOrders"],
  ["features.acceptOrders", "maybe", "must be true or false, not maybe"],
  ["shards.shard-1", "n1", "shards are fixed"],
])("rejects setting %s to %s", (name, value, reason) => {
  expect(() => set(founded, name, value)).toThrow(reason);
});
