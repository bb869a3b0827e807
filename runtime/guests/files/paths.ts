/** Paths as the simulated disk wants them: absolute and canonical. */

/** `name` may be relative to `cwd`, and may come as bytes. */
export function canonical(name: string | Uint8Array, cwd: string): string {
  const text = typeof name === "string" ? name : Buffer.from(name).toString("utf8");
  const parts: string[] = [];
  for (const part of (text.startsWith("/") ? text : `${cwd}/${text}`).split("/")) {
    if (part === "..") parts.pop();
    else if (part !== "" && part !== ".") parts.push(part);
  }
  return `/${parts.join("/")}`;
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf("/")) || "/";
}
