/**
 * Node's native functions for CRC-32 and UTF-8, which are faster for long inputs. The JavaScript loops in checksum.ts and
 * text.ts give the same results, and handle short inputs, and all inputs in a browser. These functions are pure, so
 * they do not affect the determinism of a run.
 */

// biome-ignore lint/style/noRestrictedGlobals: an import of a Node module would keep the kit out of browsers.
const node: Partial<Pick<NodeJS.Process, "getBuiltinModule">> | undefined = globalThis.process;

export const nativeCrc32: ((bytes: Uint8Array, before: number) => number) | undefined =
  node?.getBuiltinModule?.("node:zlib").crc32;

/** Returns the length of a string in UTF-8, in which a lone surrogate takes three bytes. */
export const nativeUtf8Length: ((text: string) => number) | undefined =
  node?.getBuiltinModule?.("node:buffer").Buffer.byteLength;

/** Returns true if the bytes are UTF-8. It refuses the three bytes of a lone surrogate. */
export const nativeIsUtf8: ((bytes: Uint8Array) => boolean) | undefined =
  node?.getBuiltinModule?.("node:buffer").isUtf8;
