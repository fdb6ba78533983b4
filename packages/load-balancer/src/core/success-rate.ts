/** The success rate below which an endpoint is an outlier, and the statistics behind it. */
export interface SuccessRateThreshold {
  readonly mean: number;
  readonly deviation: number;
  readonly threshold: number;
}

/** Envoy's default `success_rate_stdev_factor`, 1900, in standard deviations. */
const DEVIATIONS = 1.9;

/**
 * Computes mean − `DEVIATIONS` × population standard deviation, for success rates in percent.
 *
 * Source: Envoy, `DetectorImpl::successRateEjectionThreshold`.
 */
export function successRateThreshold(rates: readonly number[]): SuccessRateThreshold {
  const mean = rates.reduce((sum, rate) => sum + rate, 0) / rates.length;
  const variance = rates.reduce((sum, rate) => sum + (rate - mean) ** 2, 0) / rates.length;
  const deviation = Math.sqrt(variance);
  return { mean, deviation, threshold: mean - DEVIATIONS * deviation };
}
