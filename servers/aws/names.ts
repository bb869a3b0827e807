/** Which service of AWS a name or a request stands for. */

const AWS_NAME = /(?:^|\.)(?:s3|sqs|queue)(?:[.-][\w-]+)*\.amazonaws\.com(?:\.cn)?$/;
/** A credential names its service, in the header Authorization and in a presigned URL. */
const SCOPE = /(?:\/|%2F)([\w-]+)(?:\/|%2F)aws4_request/i;
/** What follows the bucket in a virtual host: the domains of S3 and of compatible stores, or a name without dots. */
const AFTER_BUCKET =
  /\.(?:s3[.-].*|[^.]+\.(?:r2\.cloudflarestorage|digitaloceanspaces)\.com|storage\.googleapis\.com)$|(?<=^[^.]+)\.[^.]+$/;

/** Whether it is a public name of S3 or SQS. */
export function isAwsName(name: string): boolean {
  return AWS_NAME.test(name);
}

/** Such as "s3" or "dynamodb", for a text with the head of a signed request. */
export function signedService(head: string): string | undefined {
  return SCOPE.exec(head)?.[1];
}

/** Undefined if the bucket is in the path. `host` has no port. */
export function bucketIn(host: string): string | undefined {
  const at = host.search(AFTER_BUCKET);
  return at < 0 ? undefined : host.slice(0, at);
}
