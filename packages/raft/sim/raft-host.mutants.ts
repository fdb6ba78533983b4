import type { MutantsOfTarget } from "@quorate/sim";

const HOST = "packages/raft/src/host";

const mutants: MutantsOfTarget = {
  target: "raft-host",
  maxSeeds: 100,
  mutants: [
    {
      bug: "the cleaner drops the last hard state",
      file: `${HOST}/group-places.ts`,
      original: 'if (record.kind === "hard-state") return this.hardStatePlace === place;',
      planted: 'if (record.kind === "hard-state") return false;',
    },
    {
      bug: "the cleaner drops live entries without reading them",
      file: `${HOST}/group-places.ts`,
      original: "if (place > 0 && place < this.#entriesFrom) this.#entriesFrom = place;",
      planted: "",
    },
    {
      bug: "the cleaner misses the live entry at a mark",
      file: `${HOST}/group-places.ts`,
      original: "if (place <= lastPlace && found.push(place) > limit) return;",
      planted: "if (place < lastPlace && found.push(place) > limit) return;",
    },
    {
      bug: "the cleaner copies a run without the index of its first live entry",
      file: `${HOST}/shared-log.ts`,
      original: "index: record.index + start, entries",
      planted: "entries",
    },
    {
      bug: "only the first entry of a run gets its place",
      file: `${HOST}/group-places.ts`,
      original: "index < record.index + record.entries.length; index++",
      planted: "index <= record.index; index++",
    },
  ],
};

export default mutants;
