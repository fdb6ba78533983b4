/** The success rate below which an endpoint is an outlier, and the statistics behind it. */
export interface SuccessRateThreshold {
  readonly mean: number;
  readonly deviation: number;
  readonly threshold: number;
}

/**
 * Computes mean − factor / 1000 × population standard deviation, for success rates in percent.
 *
 * Source: Envoy, `DetectorImpl::successRateEjectionThreshold`.
 */
export function successRateThreshold(
  rates: readonly number[],
  factor: number,
): SuccessRateThreshold {
  const mean = rates.reduce((sum, rate) => sum + rate, 0) / rates.length;
  const variance = rates.reduce((sum, rate) => sum + (rate - mean) ** 2, 0) / rates.length;
  const deviation = Math.sqrt(variance);
  return { mean, deviation, threshold: mean - (factor / 1_000) * deviation };
}
