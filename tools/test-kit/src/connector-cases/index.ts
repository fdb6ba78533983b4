export { sinkCases } from "./sink-cases.ts";
export { sourceCases } from "./source-cases.ts";
