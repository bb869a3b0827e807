import { guestClient } from "../guest.ts";

/** Gives a host Node's `fetch`, for a script. */
export const fetchClient: ReturnType<typeof guestClient> = guestClient(
  new URL(`./program.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
);
