// Starts the wall clock of a writer and its child processes at a date that is past in every test run.
const { now } = Date;
process.env.CLOCK_OFFSET_MS ??= String(Date.parse("2025-06-01T00:00:00Z") - now());
const offsetMs = Number(process.env.CLOCK_OFFSET_MS);
Date.now = () => now() + offsetMs;
