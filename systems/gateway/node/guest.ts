/** What `seedbed serve gateway` runs, without the command line around it. Scenarios run this file as a guest. */
import { parseArgs } from "node:util";
import { CloudEvent } from "cloudevents";
import { Etcd3 } from "etcd3";
import { GATEWAY_FLAGS } from "./flags.ts";
import { serveGateway, settingsOfFlags } from "./process.ts";

const options = Object.fromEntries(Object.keys(GATEWAY_FLAGS).map((flag) => [flag, { type: "string" } as const]));
void serveGateway({ CloudEvent, Etcd3 }, settingsOfFlags(parseArgs({ options }).values));
