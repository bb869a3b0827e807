/** Formats keys and values for the messages of violations. */

const SHOWN_MAX = 40;

export function showBytes(bytes: string | null): string {
  if (bytes === null) return "nothing";
  const escaped = bytes
    .slice(0, SHOWN_MAX)
    .replace(/[^ -~]|["\\]/g, (byte) => `\\x${byte.charCodeAt(0).toString(16).padStart(2, "0")}`);
  return bytes.length > SHOWN_MAX ? `"${escaped}…" (${bytes.length} bytes)` : `"${escaped}"`;
}

export function showKey({ space, key }: { readonly space: string; readonly key: string }): string {
  return `${showBytes(key)} in ${space}`;
}
