/**
 * Options for a JVM that runs for seconds: it starts quickly, but produces slow code. It does not
 * verify the classes that it loads, because they come from released jars.
 */
export const SHORT_LIVED_JVM: readonly string[] = [
  "-XX:TieredStopAtLevel=1",
  "-XX:+UseSerialGC",
  "-XX:-UsePerfData",
  "-XX:+UnlockDiagnosticVMOptions",
  "-XX:-BytecodeVerificationRemote",
];
