/** `seedbed serve supervisor` */
import { parseDuration } from "../../runtime/duration.ts";
import { quoted, UsageError } from "../../runtime/errors.ts";
import { requirePackages } from "../../runtime/packages.ts";
import { ownProgram } from "../../runtime/spawn.ts";
import { allowedHostsOf } from "../../systems/kit/node/web-pages.ts";
import { etcdProgram, seedbedProgram } from "../../systems/supervisor/node/programs.ts";
import { serveSupervisor } from "../../systems/supervisor/node/serve.ts";
import { addressOf } from "./node-arguments.ts";

type Text = "dataDir" | "size" | "etcd" | "clientPort" | "listenHttp" | "reseedTimeout" | "replaceTimeout";
type SupervisorArguments = { readonly [flag in Text]: string | undefined } & {
  readonly memberFlag: readonly string[];
  readonly allowHost: readonly string[];
  readonly keepMembers: boolean;
};

const SIZE_MAX = 7;
const PORT_MAX = 65_535;
const TIMEOUT_MS = { min: 1_000, max: 86_400_000 };

export async function serveSupervisorCommand(args: SupervisorArguments): Promise<number> {
  const { dataDir: directory = "supervisor-data", etcd, memberFlag, keepMembers: keepsMembers } = args;
  const size = integer("size", args.size ?? "3", SIZE_MAX);
  const port = integer("client-port", args.clientPort ?? "2479", PORT_MAX - size);
  const http = addressOf("listen-http", args.listenHttp ?? "7580");
  const allowedHosts = allowedHostsOf("--allow-host", args.allowHost);
  const timing = {
    reseedTimeoutUs: timeoutUs("reseed-timeout", args.reseedTimeout ?? "10s"),
    replaceTimeoutUs: timeoutUs("replace-timeout", args.replaceTimeout ?? "60s"),
  };
  if (etcd === undefined) requirePackages("serve supervisor", ["@grpc/grpc-js"]);
  const serve = [process.execPath, ...ownProgram("../main", import.meta.url), "serve", "etcd"];
  const program = etcd === undefined ? seedbedProgram(serve, memberFlag) : await etcdProgram(etcd, memberFlag);
  await serveSupervisor({ directory, http, allowedHosts, program, size, port, timing, keepsMembers });
  return 0;
}

function integer(flag: string, text: string, max: number): number {
  if (/^[1-9]\d*$/.test(text) && Number(text) <= max) return Number(text);
  throw new UsageError(`--${flag}: expected an integer from 1 to ${max}, found ${quoted(text)}.`);
}

function timeoutUs(flag: string, text: string): number {
  const ms = parseDuration(text) ?? 0;
  if (ms >= TIMEOUT_MS.min && ms <= TIMEOUT_MS.max) return 1_000 * ms;
  throw new UsageError(`--${flag}: expected a duration from 1s to 24h, such as 30s or 5m, found ${quoted(text)}.`);
}
