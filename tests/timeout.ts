import { sweep } from "./sweep.ts";

/**
 * Ends a long test that hangs. Such a test can take ten times as long on a slow, busy machine as on an idle one.
 * The timeout of a test cannot interrupt a synchronous child process, so pass this to `spawnSync` too.
 */
export const LONG_TIMEOUT_MS: number = sweep(30, 60) * 60_000;
