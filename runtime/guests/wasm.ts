/**
 * Makes a guest's WebAssembly deterministic. Modules that Node would compile on a background thread are compiled
 * synchronously, and cached per process. Instances and their memory are new in every boot.
 */
import { createHash } from "node:crypto";

export type WasmMemory = { readonly buffer: ArrayBuffer };

/**
 * The types of the parts of the global `WebAssembly` used here, which this project's TypeScript libraries do not
 * declare.
 */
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

/**
 * Returns a `WebAssembly` object that compiles synchronously. Each boot has its own, because programs may replace its
 * members.
 */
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
