export { CORE_COVERAGE, coreTarget } from "./core-run.ts";
export { type ExtraStep, RandomSchedule } from "./random-schedule.ts";
