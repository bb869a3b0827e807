import { oneCall } from "./one-call.mjs";

export const commands = oneCall("./s3-commands.mjs", { ENDPOINT: "http://n1:4566", SEEDS: process.env.SEEDS });
