import * as fc from "fast-check";
import { expect, it } from "vitest";
import { createEntry, type Entry } from "../src/core/entry.ts";
import { EntryList } from "../src/core/entry-list.ts";

const action = fc.constantFrom("push", "push", "gap", "set", "pack", "drop", "truncate");
const steps = fc.array(fc.tuple(action, fc.nat(20), fc.nat(20)), { size: "medium", maxLength: 40 });

it("an entry list behaves as an array, whichever part of it is packed", async () => {
  await fc.assert(
    fc.property(steps, (all) => {
      const list = new EntryList();
      const model: (Entry | undefined)[] = [];
      for (const [term, [kind, a, b]] of all.entries()) {
        const entry = createEntry(term, "command", new Uint8Array(b).fill(a));
        const at = a % (model.length + 1);
        if (kind === "pack") list.packBefore(a - 1);
        else if (kind === "drop") list.dropFirst(model.splice(0, at).length);
        else if (kind === "truncate") list.truncate((model.length = at));
        else if (kind === "set" && at < model.length) list.set(at, (model[at] = entry));
        else for (const each of [list, model]) each.push(kind === "gap" ? undefined : entry);
        expect(list.length).toBe(model.length);
        expect(list.get(at - 1)).toEqual(model[at - 1]);
        expect(list.slice(at, b)).toEqual(model.slice(at, b));
      }
      expect(list.slice(0, Infinity)).toEqual(model);
    }),
  );
});
