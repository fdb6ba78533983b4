// A keeper follows current releases where ZooKeeper 3.8.0 differs from them, so these runs leave out
// the following cases. `clients.drill.test.ts` compares them with ZooKeeper 3.10.
// - 3.8.0 needs no read permission for `exists` and for watch events.
// - 3.8.0 keeps one kind of watch per connection and path, and cannot remove persistent ones by kind.
// - 3.8.0's checkWatches also finds watches that the connection does not have.
// - 3.8.0 answers create2 in a multi without a Stat.
import { missingZooKeeper, startZooKeeper } from "@quorate/servers";
import { expect, it, onTestFinished } from "vitest";
import { compare, OUTCOMES } from "./comparison.ts";

const RUNS = 6;
const STEPS = 400;

it.skipIf(missingZooKeeper)(
  `gives the same results, errors, Stats and events as ZooKeeper 3.8${missingZooKeeper ? ` (left out: ${missingZooKeeper})` : ""}`,
  async () => {
    const server = await startZooKeeper(["forceSync=no"]);
    onTestFinished(() => server.stop());
    const seen: (number | string)[] = [];
    for (let run = 0; run < RUNS; run++) {
      const watches = run % 4 > 0;
      const scope = { watches, hiddenZnodes: !watches, mixedWatches: false, create2InMulti: false };
      seen.push(...(await compare(server.port, `run-${run}`, STEPS, scope)));
    }
    expect(seen).toEqual(expect.arrayContaining([...OUTCOMES]));
  },
);
