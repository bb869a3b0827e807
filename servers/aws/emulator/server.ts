/** The entry point of the guest that stores the S3 objects of `aws()`. Its only client is servers/aws/fauxqs.ts. */
import { startFauxqs } from "fauxqs";

await startFauxqs({ port: 4566, logger: false });
