/** Converts between paths and file URLs with Linux's rules, on every platform. */
import { fileURLToPath, pathToFileURL } from "node:url";

/** Converts an absolute guest path to a file URL. */
export function guestUrl(file: string): URL {
  const url = pathToFileURL(file, { windows: false });
  // On Windows, Node doubles the slash of the root.
  return url.pathname === "//" ? new URL("file:///") : url;
}

export function guestPath(url: string | URL, options?: { readonly windows?: boolean }): string {
  return fileURLToPath(url, { windows: options?.windows ?? false });
}
