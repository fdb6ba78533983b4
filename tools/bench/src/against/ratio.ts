/** A geometric mean and its 95 % confidence interval. */
export interface Ratio {
  readonly value: number;
  readonly low: number;
  readonly high: number;
}

/** The 0.975 quantiles of Student's t, for 1 to 4 degrees of freedom. */
const T_QUANTILES = [12.706, 4.303, 3.182, 2.776];

/** Summarizes at least two independent ratios, with a t interval of their logarithms. */
export function ratioOf(samples: readonly number[]): Ratio {
  const logs = samples.map(Math.log);
  const degrees = logs.length - 1;
  const mean = logs.reduce((sum, log) => sum + log) / logs.length;
  const variance = logs.reduce((sum, log) => sum + (log - mean) ** 2, 0) / degrees;
  // Beyond the table, the Cornish-Fisher expansion is within 0.2 %.
  const t =
    T_QUANTILES[degrees - 1] ??
    1.96 + 2.372 / degrees + 2.823 / degrees ** 2 + 2.556 / degrees ** 3;
  const margin = t * Math.sqrt(variance / logs.length);
  return { value: Math.exp(mean), low: Math.exp(mean - margin), high: Math.exp(mean + margin) };
}

/** Formats a ratio as "0.951 (0.932 to 0.970)". */
export function formatRatio({ value, low, high }: Ratio): string {
  return `${value.toFixed(3)} (${low.toFixed(3)} to ${high.toFixed(3)})`;
}
