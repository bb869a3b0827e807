/** File URLs as Linux has them, on any machine. */
import { fileURLToPath, pathToFileURL } from "node:url";

/** `file` is absolute. */
export function guestUrl(file: string): URL {
  const url = pathToFileURL(file, { windows: false });
  // On Windows, Node doubles the slash of the root.
  return url.pathname === "//" ? new URL("file:///") : url;
}

export function guestPath(url: string | URL, options?: { readonly windows?: boolean }): string {
  return fileURLToPath(url, { windows: options?.windows ?? false });
}
