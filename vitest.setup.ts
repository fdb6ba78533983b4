import * as fc from "fast-check";
// oxlint-disable-next-line import/no-unassigned-import -- it must run once per worker, not per file
import "./tools/test-runner/src/flat-equality.ts";

// Unset, as for whoever runs the tests by hand, each run draws its own; a failure prints its seed.
const seed = process.env["QUORATE_SEED"];
if (seed !== undefined) fc.configureGlobal({ ...fc.readConfigureGlobal(), seed: Number(seed) });

// What commands print is compared as text. CI's own variables (CI, FORCE_COLOR) would colour it.
process.env["NO_COLOR"] = "1";
delete process.env["FORCE_COLOR"];

// No test may fetch AWS credentials from the instance metadata service.
process.env["AWS_EC2_METADATA_DISABLED"] = "true";
