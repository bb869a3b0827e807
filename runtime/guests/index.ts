/** Guests: unmodified Node programs inside the simulation (docs/services/guests.md). */
export type { GuestOptions } from "./boot.ts";
export { GuestError } from "./errors.ts";
export { guest, guestClient } from "./guest.ts";
export type { OldVersion } from "./versions/old-version.ts";
export { redisServer } from "./emulators.ts";
export { comesToRest } from "./rest.ts";
export { type PostgresEngine, type PostgresGuestOptions, postgres } from "./postgres.ts";
export { type EtcdGuestOptions, etcd } from "./etcd.ts";
