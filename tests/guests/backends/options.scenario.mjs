import { aws } from "seedbed/guests";
import { keyValue } from "seedbed/workloads";
import { oneCall } from "./one-call.mjs";

export const sqs = { ...oneCall("./sqs-options.mjs", {}), name: "sqs", hasStrictServers: true };
export const uploads = { ...oneCall("./uploads.mjs", {}), name: "uploads", hasStrictServers: true };
export const checksums = { ...oneCall("./uploads.mjs", { env: { CHECKSUMS: "1" } }), name: "checksums" };

const ignored = (name, edition) =>
  keyValue({ name, edition, servers: { aws: aws() }, participant: "./ignored.mjs", calls: 6 });

export const lenient = ignored("lenient", "0.10");
export const strict = ignored("strict", "0.11");
