/** Describes how to run the installed Redis or Valkey in real time, for applications that run as real processes. */
import * as fs from "node:fs";
import * as path from "node:path";
import { findInstalled, homebrew, type Installed, outputOf, type Search } from "../../runtime/packages/installed.ts";
import type { Standalone } from "../kit/standalone.ts";
import { commandOf, plainLeaves, respAt } from "./resp.ts";

const LEAVES = plainLeaves("latin1");
const SEARCH: Search<Installed & { readonly server: string }> = {
  variable: "SEEDBED_REDIS_BIN",
  needs: "redis-server or valkey-server of version 6 or later",
  usual: [...homebrew("redis"), ...homebrew("valkey")],
  inFolder: (folder) => {
    const server = ["redis-server", "valkey-server"].map((name) => path.join(folder, name)).find(fs.existsSync);
    const [version, major] = /(?<=v=)(\d+)[\d.]*/.exec(server ? outputOf(server, "--version") : "") ?? [];
    return Number(major) >= 6 ? { folder, version: version!, major: Number(major), server: server! } : null;
  },
};

export const STANDALONE: Standalone = {
  installed: () => findInstalled(SEARCH),
  packages: "redis-server",
  schemes: /^(?:redis|valkey)/,
  commands: (folder) => {
    const settings = { port: "0", unixsocket: `${folder}/socket`, dir: `${folder}/data`, save: "86400 1" };
    const flags = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value]);
    return { initialize: ["mkdir", `${folder}/data`], serve: [findInstalled(SEARCH)!.server, ...flags] };
  },
  socket: "socket",
  ready: /ready to accept connections/i,
  stopSignal: "SIGTERM",
  usualSockets: [],
  variables: (port) => ({ REDIS_URL: `redis://127.0.0.1:${port}` }),
  isWhole: (bytes) => {
    let at = 0;
    while (at < bytes.length) at = commandEnd(bytes, at) ?? bytes.length + 1;
    return at === bytes.length;
  },
  untracked: /^(?:B[LRZ](?:M?POP|MOVE)|XREAD.* BLOCK |[PS]?(?:UN)?SUBSCRIBE|SCRIPT )/i,
  logIn: async (handshake) => {
    const first = await handshake.fromClient((bytes) => commandEnd(bytes, 0));
    const words = [respAt(first, 0, LEAVES, 1)?.value].flat().map(String);
    // Rewrite any login to the default user, which has no password and therefore accepts any.
    const at = /^hello$/i.test(words[0]!) ? 2 : 0;
    const login = commandOf(words.toSpliced(at + 1, 2, "default", "any"), "latin1");
    handshake.toServer(/^auth$/i.test(words[at] ?? "") ? Buffer.from(login, "latin1") : first);
    return 0;
  },
};

/**
 * Returns the end offset of the command at `at`, or undefined while it is incomplete. Input that is not a RESP array,
 * such as an inline command, counts as complete and is left to the server.
 */
function commandEnd(bytes: Buffer, at: number): number | undefined {
  const isArray = at === bytes.length || /^\*\d*(?:\r\n|\r?$)/.test(bytes.toString("latin1", at, at + 16));
  return isArray ? respAt(bytes, at, LEAVES, 1)?.end : bytes.length;
}
