/** Shared with sibling packages only. Any release can change it. */
export { inScopeOf, OperationChannel } from "./operation-channel.ts";
export { inTrace, outsideTraces } from "./trace-context.ts";
