import { oneCall } from "./one-call.mjs";

const kinds = ["s3-slow-down", "s3-conflict", "sqs-duplicate", "aws-batch-entry", "kill"];

export const faults = oneCall("./faults.mjs", { kinds });
