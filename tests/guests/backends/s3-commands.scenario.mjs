import { oneCall } from "./one-call.mjs";

const env = { ENDPOINT: "http://n1:4566", SEEDS: process.env.SEEDS };

export const commands = oneCall("./s3-commands.mjs", { env });
