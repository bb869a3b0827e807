/**
 * WebAssembly without threads: what Node compiles at some later time is compiled at once, and once for the process.
 * Instances, with their memory, are new at every boot.
 */
import { createHash } from "node:crypto";

export type WasmMemory = { readonly buffer: ArrayBuffer };

/** Part of the global that the compiler's library does not know here. */
type Engine = {
  readonly Module: {
    new (bytes: Uint8Array): object;
    imports(module: object): readonly { readonly module: string; readonly name: string }[];
    customSections(module: object, name: string): readonly ArrayBuffer[];
  };
  readonly Memory: new (limits: { readonly initial: number }) => WasmMemory;
  readonly Instance: new (module: object, imports?: object) => { readonly exports: { [name: string]: unknown } };
};

export const engine: Engine = (globalThis as unknown as { WebAssembly: Engine }).WebAssembly;
const modules = new Map<string, object>();

function moduleOf(source: ArrayBuffer | ArrayBufferView): object {
  const bytes = ArrayBuffer.isView(source)
    ? new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
    : new Uint8Array(source);
  const key = createHash("sha256").update(bytes).digest("hex");
  const module = modules.get(key) ?? new engine.Module(bytes);
  modules.set(key, module);
  return module;
}

/** One for each boot, which may replace its members. */
export function makeWebAssembly(): object {
  const own = {
    compile: async (source: ArrayBuffer) => moduleOf(source),
    instantiate: async (source: object, imports?: object) => {
      if (source instanceof engine.Module) return new engine.Instance(source, imports);
      const module = moduleOf(source as ArrayBuffer);
      return { module, instance: new engine.Instance(module, imports) };
    },
  };
  return Object.create(engine, Object.getOwnPropertyDescriptors(own));
}
