/**
 * Turns the operations of all Quorate packages into OpenTelemetry spans and metrics.
 *
 * @example
 * ```ts
 * import { instrument } from "@quorate/opentelemetry";
 *
 * instrument(); // in each process, next to the setup of the OpenTelemetry SDK
 * ```
 *
 * @packageDocumentation
 */
export { instrument, type InstrumentOptions } from "./instrument.ts";
