/** Provides emulated S3 and SQS as a server for any scenario or workload (docs/servers/aws.md). */
import { refuseUnknown } from "../../sim/unknown-options.ts";
import { quoted, UsageError } from "../../runtime/command/errors.ts";
import { eventHooks } from "../../runtime/engine/event-hooks.ts";
import { registerNames } from "../../runtime/guests/bindings/names.ts";
import { keepingData } from "../../runtime/guests/emulators.ts";
import type { Host, Program } from "../../sim/host.ts";
import { fauxqsProgram } from "./fauxqs.ts";
import { isAwsName } from "./names.ts";
import { Service } from "./service.ts";
import type { QueueAttributes } from "./sqs-queues.ts";

/** Options of `aws`. */
export type AwsOptions = {
  /**
   * The attributes of queues, by name, as CreateQueue takes them: `{ jobs: { VisibilityTimeout: 5 } }`. Any other queue
   * is created at its first use, with the defaults of SQS.
   */
  readonly queues?: QueueAttributes;
};

/**
 * Dummy credentials and a region for clients' environments. Without them, the AWS SDK searches for values that no
 * simulated host has.
 */
export const AWS_VARIABLES: { readonly [name: string]: string } = {
  AWS_ACCESS_KEY_ID: "test",
  AWS_SECRET_ACCESS_KEY: "test",
  AWS_REGION: "us-east-1",
};

/** The AWS services of the current run, by host name. */
const services = new Map<string, Service>();

/**
 * Returns a program that serves S3 and SQS, under their public DNS names and on port 4566 of its host. Throws
 * UsageError, with the install command, if the package `fauxqs` is missing.
 */
export function aws({ queues = {}, ...others }: AwsOptions = {}): Program {
  refuseUnknown("aws()", others, { names: "queues" }, (text) => new UsageError(text));
  const isRecord = (value: unknown): boolean => typeof value === "object" && value !== null && !Array.isArray(value);
  if (!isRecord(queues) || !Object.values(queues).every(isRecord))
    throw new UsageError(`aws(): queues must be like { jobs: { VisibilityTimeout: 5 } }, not ${quoted(queues)}.`);
  const program = fauxqsProgram();
  const boot = (host: Host): void => {
    if (!services.has(host.name)) {
      services.set(host.name, new Service(host, program, queues));
      eventHooks().afterRun.push(() => services.delete(host.name));
      registerNames(host.name, (name) => isAwsName(name) || name.endsWith(`.${host.name}`));
    }
    services.get(host.name)!.listen(host);
  };
  return Object.assign(keepingData(boot), { serverKind: "aws" });
}
