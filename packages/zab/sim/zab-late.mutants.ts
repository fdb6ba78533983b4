import type { MutantsOfTarget } from "@quorate/sim";

const ZAB = "packages/zab/src";

const mutants: MutantsOfTarget = {
  target: "zab-late",
  maxSeeds: 20_000,
  mutants: [
    {
      bug: "the promise of a node with a more recent history counts",
      file: `${ZAB}/core/discovery.ts`,
      original: "isCovered && report.isPromise",
      planted: "report.isPromise",
    },
    {
      bug: "an acknowledgement of an earlier epoch counts",
      file: `${ZAB}/core/zab-core.ts`,
      original: "} else if (message.epoch < term) {",
      planted: '} else if (message.epoch < term && message.type !== "ack") {',
    },
    {
      bug: "a durable machine passes a configuration that is not on its node's disk",
      file: `${ZAB}/core/zab-core.ts`,
      original: "history.guard(log.configured?.index ?? 0);",
      planted: "",
    },
    {
      bug: "a learner's pong confirms a read",
      file: `${ZAB}/core/leader.ts`,
      original: "this.links.get(voter)!.progress.readRound",
      planted:
        "Math.max(...[voter, ...configuration.learners].map((id) => this.links.get(id)?.progress.readRound ?? 0))",
    },
    {
      bug: "the current epoch is stored before the history of its write",
      file: `${ZAB}/storage/zab-storage.ts`,
      original: "    for (const run of entries.runs) records.push(run);",
      planted:
        "    if (currentEpoch !== this.#marker.currentEpoch) this.#addMarker(records, { currentEpoch });\n    for (const run of entries.runs) records.push(run);",
    },
    {
      bug: "leadership is transferred to a learner",
      file: `${ZAB}/core/leader.ts`,
      original: "peer.voters.has(node) ? acknowledged : undefined",
      planted: "acknowledged",
    },
  ],
};

export default mutants;
