import { aws } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";
import { oneCall } from "./one-call.mjs";

export const sqs = { ...oneCall("./sqs-options.mjs", {}), name: "sqs" };
export const uploads = { ...oneCall("./uploads.mjs", {}), name: "uploads" };
export const checksums = { ...oneCall("./uploads.mjs", { env: { CHECKSUMS: "1" } }), name: "checksums" };

export const ignored = keyValue({ name: "ignored", servers: { aws: aws() }, participant: "./ignored.mjs", calls: 6 });

export const creating = { ...oneCall("./lookups.mjs", { env: { CREATES: "1" } }), name: "creating" };
export const provisioned = { ...oneCall("./lookups.mjs", {}), name: "provisioned" };
