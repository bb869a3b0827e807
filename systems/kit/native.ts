/**
 * Node's own functions for long inputs. They give the same results as the loops in checksum.ts and text.ts, which
 * handle short inputs, and all inputs in a browser. They have no effects, so they cannot change a run.
 */

// biome-ignore lint/style/noRestrictedGlobals: an import of a Node module would keep the kit out of browsers.
const node: Partial<Pick<NodeJS.Process, "getBuiltinModule">> | undefined = globalThis.process;

export const nativeCrc32: ((bytes: Uint8Array, before: number) => number) | undefined =
  node?.getBuiltinModule?.("node:zlib").crc32;

/** Returns the length of a string in UTF-8, in which a lone surrogate takes three bytes. */
export const nativeUtf8Length: ((text: string) => number) | undefined =
  node?.getBuiltinModule?.("node:buffer").Buffer.byteLength;
