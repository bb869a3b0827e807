/** Checks the flags of `seedbed serve gateway`, and starts the server. */
import { textValues } from "../../../runtime/command/flags.ts";
import { readTls, type TlsArguments } from "../../kit/node/tls.ts";
import { GATEWAY_FLAGS } from "./flags.ts";
import { loadPackages } from "./packages.ts";
import { serveGateway, settingsOfFlags } from "./process.ts";

export async function start(args: TlsArguments & { readonly [name: string]: unknown }): Promise<number> {
  const flags = textValues(GATEWAY_FLAGS, args);
  const read = readTls(args);
  const tls = read && { cert: read.cert, key: read.key, ca: read.ca };
  const settings = settingsOfFlags(flags, { tls, acceptsOpenAccess: args["acceptOpenAccess"] === true });
  return await serveGateway(await loadPackages("serve gateway"), settings);
}
