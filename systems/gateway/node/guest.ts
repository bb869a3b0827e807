/**
 * The entry point that scenarios run as a guest. It runs the server of `seedbed serve gateway` without Seedbed's CLI.
 */
import { parseArgs } from "node:util";
import { CloudEvent } from "cloudevents";
import { Etcd3 } from "etcd3";
import { GATEWAY_FLAGS } from "./flags.ts";
import { serveGateway, settingsOfFlags } from "./process.ts";

const options = Object.fromEntries(Object.keys(GATEWAY_FLAGS).map((flag) => [flag, { type: "string" } as const]));
// Only the scenario's hosts can reach a simulated network, so the ports need no authentication.
void serveGateway({ CloudEvent, Etcd3 }, settingsOfFlags(parseArgs({ options }).values, { acceptsOpenAccess: true }));
