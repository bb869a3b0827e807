/** `seedbed serve gateway` */
import { GATEWAY_FLAGS } from "../../systems/gateway/node/flags.ts";
import { loadPackages } from "../../systems/gateway/node/packages.ts";
import { serveGateway, settingsOfFlags } from "../../systems/gateway/node/process.ts";
import { readTls, type TlsArguments } from "./tls.ts";

export async function serveGatewayCommand(args: TlsArguments & { readonly [name: string]: unknown }): Promise<number> {
  const given = (flag: string): unknown => args[flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase())];
  const flags = Object.fromEntries(Object.keys(GATEWAY_FLAGS).map((flag) => [flag, given(flag)]));
  const settings = { ...settingsOfFlags(flags), tls: readTls(args) };
  return await serveGateway(await loadPackages("serve gateway"), settings);
}
