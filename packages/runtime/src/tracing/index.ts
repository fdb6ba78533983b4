/**
 * The messages that Quorate's packages publish on `node:diagnostics_channel` for each operation.
 * `@quorate/opentelemetry` turns them into spans; subscribe yourself for another tracer.
 *
 * @example
 * ```ts
 * import { subscribe } from "node:diagnostics_channel";
 * import type { Operation, OperationDetails } from "@quorate/runtime/tracing";
 *
 * subscribe("tracing:quorate:kv:call:asyncEnd", (message) => {
 *   const { details, failure } = message as Operation<OperationDetails["kv:call"]>;
 *   if (failure) console.log(`${details.operation} ended as ${failure}`);
 * });
 * ```
 *
 * @packageDocumentation
 */
export type {
  ContextChange,
  Operation,
  OperationDetails,
  TraceHeaders,
  WritePhases,
} from "./operations.ts";
