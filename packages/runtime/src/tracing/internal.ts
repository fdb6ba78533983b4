/**
 * Parts for sibling packages. They can change in any release.
 *
 * @packageDocumentation
 */
export { inScopeOf, OperationChannel } from "./operation-channel.ts";
export { inTrace, outsideTraces } from "./trace-context.ts";
