/** Determines which AWS service, and which S3 bucket, a host name or a request addresses. */

const AWS_NAME = /(?:^|\.)(?:s3|sqs|queue)(?:[.-][\w-]+)*\.amazonaws\.com(?:\.cn)?$/;
/** Captures the service name from a signature's credential scope, in an Authorization header or a presigned URL. */
const SCOPE = /(?:\/|%2F)([\w-]+)(?:\/|%2F)aws4_request/i;
/**
 * Matches the part of a virtual-hosted S3 host name that follows the bucket: a domain of S3 or of a compatible store,
 * or a host name without dots.
 */
const AFTER_BUCKET =
  /\.(?:s3[.-].*|[^.]+\.(?:r2\.cloudflarestorage|digitaloceanspaces)\.com|storage\.googleapis\.com)$|(?<=^[^.]+)\.[^.]+$/;

/** True if `name` is a public DNS name of S3 or SQS. */
export function isAwsName(name: string): boolean {
  return AWS_NAME.test(name);
}

/**
 * Returns the AWS service, such as "s3" or "dynamodb", for which the request with this head is signed. Undefined if it
 * is unsigned.
 */
export function signedService(head: string): string | undefined {
  return SCOPE.exec(head)?.[1];
}

/**
 * Returns the bucket in a virtual-hosted S3 host name, or undefined if the bucket is in the URL's path instead. `host`
 * must not include a port.
 */
export function bucketIn(host: string): string | undefined {
  const at = host.search(AFTER_BUCKET);
  return at < 0 ? undefined : host.slice(0, at);
}
