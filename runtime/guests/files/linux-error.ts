/** Errors of Linux for which the simulated disk has no code of its own. */
import { DiskError } from "../../../sim/host.ts";

const NAME_BYTES_MAX = 255;
/** PATH_MAX without the terminating NUL. */
const PATH_BYTES_MAX = 4095;

/**
 * A disk error with a Linux code that the simulated disk lacks. The disk records EINVAL, and the guest sees
 * `linuxCode`.
 */
export class LinuxError extends DiskError {
  readonly linuxCode: "ENAMETOOLONG" | "ENOTSUP" | "EBUSY" | "EPERM" | "EACCES" | "ELOOP";

  constructor(linuxCode: LinuxError["linuxCode"], message: string) {
    super("EINVAL", message);
    this.linuxCode = linuxCode;
  }
}

/** Throws ENOENT for an empty path, and ENAMETOOLONG past the limits of Linux, which count bytes. */
export function checkPathLength(path: string): void {
  if (path === "") throw new DiskError("ENOENT", "the path is empty");
  const isLong = (name: string): boolean => Buffer.byteLength(name) > NAME_BYTES_MAX;
  if (isLong(path) && (Buffer.byteLength(path) > PATH_BYTES_MAX || path.split("/").some(isLong)))
    throw new LinuxError("ENAMETOOLONG", "the path or one of its names is too long");
}

/**
 * Throws Linux's error for a rename or rmdir of a path that ends in "." or "..", which is not a real directory entry.
 */
export function checkLastName(operation: string, path: string): void {
  if (operation !== "rmdir" && operation !== "rename") return;
  const dots = /(?:^|\/)(\.\.?)\/*$/.exec(path)?.[1];
  if (dots === undefined) return;
  if (operation === "rename") throw new LinuxError("EBUSY", `${path} cannot be renamed`);
  throw new DiskError(dots === "." ? "EINVAL" : "ENOTEMPTY", `${path} cannot be removed`);
}
