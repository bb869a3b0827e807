/**
 * The recorder. `seedbed record` bundles it into a temporary folder, and every Node process of the user's command loads
 * it from there. It must never change what the tests see.
 */
import { ChildProcess } from "node:child_process";
import * as path from "node:path";
import { recordClients } from "./clients.ts";
import { recordHono } from "./hono.ts";
import { openLog } from "./log.ts";
import { recordServers } from "./servers.ts";

export type RecorderSettings = {
  /** The Node option (`--require …`) that loads the recorder. */
  readonly flag: string;
  readonly hasHono: boolean;
};

/** esbuild substitutes this value when `seedbed record` bundles the recorder. */
declare const SETTINGS: RecorderSettings;

const log = openLog(path.dirname(__filename));
recordServers(log);
recordClients(log);
recordHono(log, SETTINGS.hasHono);
followChildren(SETTINGS.flag);

/**
 * Adds the recorder's flag to NODE_OPTIONS of each child process, because a test may start its server with a custom
 * environment.
 */
function followChildren(flag: string): void {
  const prototype = ChildProcess.prototype as unknown as { spawn(options: { envPairs?: string[] }): unknown };
  const { spawn } = prototype;
  prototype.spawn = function (options) {
    const pairs = options?.envPairs;
    const own = pairs?.find((pair) => pair.startsWith("NODE_OPTIONS="));
    if (pairs === undefined || own?.includes(flag)) return spawn.call(this, options);
    const envPairs = [...pairs.filter((pair) => pair !== own), `${own ?? "NODE_OPTIONS="} ${flag}`];
    return spawn.call(this, { ...options, envPairs });
  };
}
