/** The guest that holds the objects and queues of `aws()`. Only servers/aws/fauxqs.ts talks to it. */
import { startFauxqs } from "fauxqs";

await startFauxqs({ port: 4566, logger: false });
