/** The server as a program of its own, which guests run. It takes the flags of `seedbed serve etcd`, except for TLS. */
import { parseArgs } from "node:util";
import * as grpc from "@grpc/grpc-js";
import { StartError } from "../../../runtime/real/errors.ts";
import { configOf } from "./config.ts";
import { ETCD_FLAGS, type EtcdFlags } from "./flags.ts";
import { serveEtcd } from "./serve.ts";

const options = Object.fromEntries(Object.keys(ETCD_FLAGS).map((name) => [name, { type: "string" as const }]));

async function main(): Promise<void> {
  await serveEtcd(grpc, configOf(parseArgs({ options }).values as EtcdFlags));
}

main().catch((error: unknown) => {
  if (!(error instanceof StartError)) throw error;
  console.error(error.message);
  process.exit(1);
});
