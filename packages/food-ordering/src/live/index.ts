/** The stream pipeline that counts orders as they arrive, and the report that reads its tables. */
export { pipelineProcess, reportProgress } from "./pipeline-process.ts";
export { type DishCount, orderPipeline, type Sales } from "./pipeline.ts";
export {
  type DistrictDelay,
  type DistrictMinute,
  type DistrictTotal,
  type LiveProcess,
  type LiveReport,
  liveReport,
  type LiveStatus,
  type StreamerStatus,
} from "./report.ts";
