import { describeValue } from "@quorate/runtime/options/internal";
import { anchorLocator } from "./anchor.ts";
import type { SavedBuckets } from "./bucket-history.ts";
import { ConsistentHashingError } from "./consistent-hashing-error.ts";
import type { JumpRounding } from "./core/jump.ts";
import type { KetamaClient } from "./core/ketama.ts";
import { createEnvoyMaglev, createEnvoyRing } from "./envoy.ts";
import { jumpLocator } from "./jump.ts";
import type { HashName } from "./key-hash.ts";
import { createKetama } from "./ketama.ts";
import type { Locator } from "./locator.ts";
import { createMaglev } from "./maglev.ts";
import { mementoLocator } from "./memento.ts";
import { createMultiProbe } from "./multi-probe.ts";
import { createRendezvous } from "./rendezvous.ts";
import { createRing } from "./ring.ts";
import { checkFormat, invalidState, type LocatorState, STATE_VERSION } from "./state.ts";

/**
 * Restores a locator from the result of `toJSON`. It places every key like the original, also after
 * the same further changes. Importing this function adds every algorithm to a bundle.
 *
 * @throws {ConsistentHashingError} `invalid-state`. If a node or option is invalid, `cause` holds
 * the original error.
 */
export function fromJSON(state: LocatorState): Locator {
  checkFormat(state, "quorate-consistent-hashing", STATE_VERSION);
  checkShape(state);
  let locator: Locator;
  try {
    locator = restore(state);
  } catch (error) {
    if (!(error instanceof ConsistentHashingError) || error.code === "invalid-state") throw error;
    throw invalidState(error.message, { cause: error });
  }
  checkSettings(state, locator.toJSON());
  return locator;
}

function checkShape({ nodes, options }: LocatorState): void {
  if (typeof options !== "object" || options === null) {
    throw invalidState(`options must be an object, not ${describeValue(options)}`);
  }
  if (!Array.isArray(nodes)) {
    throw invalidState(`nodes must be an array, not ${describeValue(nodes)}`);
  }
  const index = (nodes as LocatorState["nodes"]).findIndex((node) => node?.weight === undefined);
  if (index >= 0) throw invalidState(`nodes[${index}] must have a name and a weight`);
}

/**
 * Rejects a state with a setting that was missing or ignored. Continuing with a default would place
 * keys differently from the process that saved the state.
 */
function checkSettings(saved: LocatorState, actual: LocatorState): void {
  const check = (name: string, savedValue: unknown, actualValue: unknown): void => {
    if (savedValue === actualValue) return;
    throw invalidState(
      savedValue === undefined
        ? `${name} is missing`
        : `${saved.algorithm} does not support ${name} = ${describeValue(savedValue)}`,
    );
  };
  check("hash", saved.hash, actual.hash);
  check("seed", saved.seed, actual.seed);
  for (const name of Object.keys({ ...saved.options, ...actual.options })) {
    check(`options.${name}`, saved.options[name], actual.options[name]);
  }
}

function restore(state: LocatorState): Locator {
  const { algorithm, nodes, seed, options } = state;
  const common = { nodes, hash: state.hash as HashName, seed };
  const numeric = (name: string): number => options[name] as number;
  switch (algorithm) {
    case "ring":
      return createRing({ ...common, pointsPerWeight: numeric("pointsPerWeight") });
    case "rendezvous":
      return createRendezvous(common);
    case "jump": {
      const rounding = options["rounding"] as JumpRounding;
      return jumpLocator({ ...common, rounding }, savedBuckets(state));
    }
    case "maglev":
      return createMaglev({ ...common, tableSize: numeric("tableSize") });
    case "multi-probe":
      return createMultiProbe({ ...common, probes: numeric("probes") });
    case "anchor":
      return anchorLocator({ ...common, capacity: numeric("capacity") }, savedBuckets(state));
    case "memento":
      return mementoLocator(common, savedBuckets(state));
    case "ketama":
      return createKetama({ nodes, client: options["client"] as KetamaClient });
    case "envoy-ring":
      return createEnvoyRing({
        nodes,
        minimumRingSize: numeric("minimumRingSize"),
        maximumRingSize: numeric("maximumRingSize"),
      });
    case "envoy-maglev":
      return createEnvoyMaglev({ nodes, tableSize: numeric("tableSize") });
    default:
      throw invalidState(`unknown algorithm ${describeValue(algorithm satisfies never)}`);
  }
}

function savedBuckets({ buckets = [], removed = [] }: LocatorState): SavedBuckets {
  return { buckets, removed };
}
