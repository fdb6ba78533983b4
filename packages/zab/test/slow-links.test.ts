import { arrivalCases } from "@quorate/test-kit/log-cases";
import { CoreCluster } from "../sim/scripted-zab.ts";

arrivalCases(() => new CoreCluster(3));
