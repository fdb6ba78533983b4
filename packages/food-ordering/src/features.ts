import { ClusterError } from "@quorate/cluster";
import type { ConfigRules } from "@quorate/cluster/nodes";

/** The feature flags that can be changed while the cluster runs, with their initial values. */
export const FEATURES = {
  /** Whether gateways accept new orders. Reads are served either way. */
  acceptOrders: true,
};

/** A configuration of feature flags that can be switched while the cluster runs. */
export interface FeatureConfig<F extends string = string> {
  /** Starts at 1 and increases with each change. */
  readonly revision: number;
  /** The nodes of each shard, by its name. */
  readonly shards: Readonly<Record<string, readonly string[]>>;
  readonly features: Readonly<Record<F, boolean>>;
}

/**
 * Returns rules for feature flags such as `features.acceptOrders`, set to `true` or `false`.
 *
 * @param features the flags and their initial values
 * @param shards the shards of a new cluster, each replicated on all `nodes`
 */
export function featureRules<F extends string>(
  features: Readonly<Record<F, boolean>>,
  shards: readonly string[],
  nodes: readonly string[],
): ConfigRules<FeatureConfig<F>> {
  const settings = Object.keys(features).map((name) => `features.${name}`);
  return {
    founded: { revision: 1, shards: placeOnAll(shards, nodes), features },
    set: (config, name, value) => {
      if (name.startsWith("shards")) {
        const message =
          "shards are fixed when a cluster is created; add or remove nodes to move their replicas";
        throw new ClusterError("invalid-option", message);
      }
      if (!settings.includes(name)) {
        const message = `unknown setting "${name}"; the settings are ${settings.join(", ")}`;
        throw new ClusterError("invalid-option", message);
      }
      if (value !== "true" && value !== "false") {
        throw new ClusterError("invalid-option", `${name} must be true or false, not ${value}`);
      }
      const feature = name.replace("features.", "") as F;
      const isOn = value === "true";
      if (config.features[feature] === isOn) return config;
      const changed = { ...config.features, [feature]: isOn };
      return { ...config, revision: config.revision + 1, features: changed };
    },
    withMembers: (config, members) => {
      const isSame = Object.values(config.shards).every((on) => on.join() === members.join());
      if (isSame) return config;
      const names = Object.keys(config.shards);
      return { ...config, revision: config.revision + 1, shards: placeOnAll(names, members) };
    },
  };
}

function placeOnAll(shards: readonly string[], nodes: readonly string[]): FeatureConfig["shards"] {
  return Object.fromEntries(shards.map((name) => [name, nodes]));
}
