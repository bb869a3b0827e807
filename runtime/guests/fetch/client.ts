import { guestClient } from "../guest.ts";

/** The guest client behind `t.fetch`, which lets a script make HTTP requests from a host with Node's own `fetch`. */
export const fetchClient: ReturnType<typeof guestClient> = guestClient(
  new URL(`./program.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
);
