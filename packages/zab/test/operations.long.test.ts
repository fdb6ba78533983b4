import { operationCases } from "@quorate/test-kit/operation-cases";
import { zabConsensus, recoverZab } from "../src/index.ts";

operationCases(zabConsensus, recoverZab);
