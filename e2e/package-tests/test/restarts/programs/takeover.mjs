import { until } from "./drill.mjs";

/** The returned promise resolves when a new run has fenced the current one. */
export async function watchTakeover(pool) {
  const epoch = async () => {
    // The first run creates the table.
    const result = await pool.query("TABLE quorate_stream_checkpoints").catch(() => undefined);
    return result?.rows[0]?.epoch;
  };
  const before = await epoch();
  return { takeover: until(async () => (await epoch()) !== before) };
}
