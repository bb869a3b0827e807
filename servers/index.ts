/**
 * The entry point `seedbed/guests`. A guest is an unmodified program that runs inside the simulation
 * (docs/services/guests.md).
 */
export type { GuestOptions } from "../runtime/guests/boot.ts";
export { GuestError } from "../runtime/guests/errors.ts";
export { guest, guestClient } from "../runtime/guests/guest.ts";
export { type GoHost, type GoHostOptions, type GoOptions, type GoProgram, go } from "../runtime/guests/go/go.ts";
export type { GoParticipant } from "../runtime/guests/go/starter.ts";
export type { OldVersion } from "../runtime/guests/versions/old-version.ts";
export { redisServer } from "../runtime/guests/emulators.ts";
export { comesToRest } from "../runtime/guests/rest.ts";
export { type PostgresEngine, type PostgresGuestOptions, postgres } from "./postgres/guest.ts";
export { type EtcdGuestOptions, etcd } from "./etcd/guest.ts";
export { type RabbitmqOptions, rabbitmq } from "./rabbitmq/program.ts";
export { type AwsOptions, aws } from "./aws/guest.ts";
export { type InstalledServerOptions, mongodb, mysql } from "./installed-guests.ts";
