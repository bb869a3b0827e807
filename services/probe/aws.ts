/**
 * Detects calls to AWS data services that got only a guessed response. A guess never returns what was stored, so such
 * calls leave a route untested.
 */
import { installCommand } from "../../runtime/packages/package-manager.ts";
import { findPackage } from "../../runtime/packages/packages.ts";
import { optionalPackage } from "../../runtime/packages/package-table.ts";
import { runAs } from "../../runtime/guards/guards.ts";
import { signedService } from "../../servers/aws/names.ts";
import { callRoute, type OutsideCall } from "../outside/call.ts";
import type { OutsideService } from "../outside/service.ts";

/** Display names of the AWS services that hold application data, keyed by their names in a request signature. */
const TITLES: ReadonlyMap<string | undefined, string> = new Map([
  ["s3", "S3"],
  ["sqs", "SQS"],
  ["dynamodb", "DynamoDB"],
]);

export type GuessedCall = { readonly call: OutsideCall; readonly service: string };

/**
 * Returns "s3", "sqs" or "dynamodb" if a connection's first bytes are a signed request to that AWS service, and
 * undefined otherwise.
 */
export function dataServiceIn(sent: Uint8Array): string | undefined {
  const service = signedService(Buffer.from(sent).toString("latin1").split("\r\n\r\n")[0]!);
  return TITLES.has(service) ? service : undefined;
}

/**
 * Returns true if Seedbed's `aws` server can emulate the service: it is S3 or SQS, and the package fauxqs is installed.
 */
export function canServe(service: string | undefined): boolean {
  return (service === "s3" || service === "sqs") && runAs(null, () => findPackage("fauxqs")) !== null;
}

/**
 * Returns the calls to AWS data services that got a guessed response, among the outside calls from index `first` on.
 */
export function guessedIn(outside: OutsideService | null, first = 0): GuessedCall[] {
  return (outside?.done.slice(first) ?? []).flatMap(({ call }) => {
    const service = signedService(call.headers["authorization"] ?? call.query["X-Amz-Credential"] ?? "");
    return TITLES.has(service) && outside!.sources.get(callRoute(call)) === "guess" ? { call, service: service! } : [];
  });
}

/** Returns the reason to report for a route that is untested because it made this call. */
export function reasonOf({ service }: GuessedCall): string {
  const reason = `its data is in ${TITLES.get(service)}, whose responses are only guessed`;
  if (service === "dynamodb" || canServe(service)) return reason;
  return `${reason}. Run: ${runAs(null, () => installCommand([`fauxqs@${optionalPackage("fauxqs").install}`]))}`;
}
