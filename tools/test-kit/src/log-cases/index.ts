export { batchingCases } from "./batching-cases.ts";
export { driverFaultCases } from "./driver-fault-cases.ts";
export { electionCases } from "./election-cases.ts";
export { bootAsEarlierRelease, identityCases } from "./identity-cases.ts";
export { lostWritesCases } from "./lost-writes-cases.ts";
export { memberCases } from "./member-cases.ts";
export { membershipSafetyCases } from "./membership-safety-cases.ts";
export { crashAtEachStep, recoveryCases } from "./recovery-cases.ts";
export { transferCases } from "./transfer-cases.ts";
