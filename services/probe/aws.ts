/** The calls to AWS that the host of outside services has answered with a guess, which never returns what was stored. */
import { installCommand } from "../../runtime/packages/package-manager.ts";
import { findPackage } from "../../runtime/packages/packages.ts";
import { optionalPackage } from "../../runtime/packages/package-table.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { signedService } from "../../servers/aws/names.ts";
import { callRoute, type OutsideCall } from "../outside/call.ts";
import type { OutsideService } from "../outside/service.ts";

/** The services that hold an application's data, by their names in a signature. */
const TITLES: ReadonlyMap<string | undefined, string> = new Map([
  ["s3", "S3"],
  ["sqs", "SQS"],
  ["dynamodb", "DynamoDB"],
]);

export type Guessed = { readonly call: OutsideCall; readonly service: string };

/** Whether these are the first bytes of a client of one of those services, and which. */
export function dataServiceIn(sent: Uint8Array): string | undefined {
  const service = signedService(Buffer.from(sent).toString("latin1").split("\r\n\r\n")[0]!);
  return TITLES.has(service) ? service : undefined;
}

/** Whether the server `aws` can stand in for the service. */
export function canServe(service: string | undefined): boolean {
  return (service === "s3" || service === "sqs") && runAs(null, () => findPackage("fauxqs")) !== null;
}

/** Among the calls from number `first` on. */
export function guessedIn(outside: OutsideService | null, first = 0): Guessed[] {
  return (outside?.done.slice(first) ?? []).flatMap(({ call }) => {
    const service = signedService(call.headers["authorization"] ?? call.query["X-Amz-Credential"] ?? "");
    return TITLES.has(service) && outside!.sources.get(callRoute(call)) === "guess" ? { call, service: service! } : [];
  });
}

/** Why a route with this call is a gap. */
export function reasonOf({ service }: Guessed): string {
  const reason = `its data is in ${TITLES.get(service)}, whose responses are only guessed`;
  if (service === "dynamodb" || canServe(service)) return reason;
  return `${reason}. Run: ${runAs(null, () => installCommand([`fauxqs@${optionalPackage("fauxqs").install}`]))}`;
}
