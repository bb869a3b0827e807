/**
 * Makes a guest's WebAssembly deterministic. Modules that Node would compile on a background thread are compiled
 * synchronously, and cached per process. Instances are new in every boot.
 */
import { createHash } from "node:crypto";

export type WasmMemory = { readonly buffer: ArrayBuffer };
type Limits = { readonly initial: number; readonly maximum?: number | undefined; readonly shared?: boolean };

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
  readonly Memory: new (limits: Limits) => WasmMemory;
  readonly Instance: new (module: object, imports?: object) => { readonly exports: { [name: string]: unknown } };
};

export const engine: Engine = (globalThis as unknown as { WebAssembly: Engine }).WebAssembly;
const modules = new Map<string, object>();

/** Supplies the memories that a boot would otherwise allocate. */
export type MemorySource = {
  create(limits: Limits): WasmMemory;
  /** Creates an instance of a module that was compiled from `bytes`. */
  instantiate(module: object, bytes: Uint8Array, imports?: object): object;
};

function bytesOf(source: ArrayBuffer | ArrayBufferView): Uint8Array {
  return ArrayBuffer.isView(source)
    ? new Uint8Array(source.buffer, source.byteOffset, source.byteLength)
    : new Uint8Array(source);
}

function moduleOf(source: ArrayBuffer | ArrayBufferView): object {
  const bytes = bytesOf(source);
  const key = createHash("sha256").update(bytes).digest("hex");
  const module = modules.get(key) ?? new engine.Module(bytes);
  modules.set(key, module);
  return module;
}

/** Reads a response, or a promise of one. Throws the TypeError of Node for one that cannot be compiled as a stream. */
async function bodyOf(source: unknown): Promise<ArrayBuffer> {
  const response = (await source) as Response;
  const refuse = (message: string, code = "ERR_WEBASSEMBLY_RESPONSE"): never => {
    throw Object.assign(new TypeError(message), { code });
  };
  // Each boot has a `Response` class of its own, so instanceof cannot be used.
  if (Object(response)[Symbol.toStringTag] !== "Response")
    refuse(
      'The "source" argument must be an instance of Response or an Promise resolving to Response',
      "ERR_INVALID_ARG_TYPE",
    );
  const type = response.headers.get("Content-Type");
  if (type !== "application/wasm") refuse(`WebAssembly response has unsupported MIME type '${type}'`);
  if (!response.ok) refuse(`WebAssembly response has status code ${response.status}`);
  if (response.bodyUsed) refuse("WebAssembly response body has already been used");
  return response.arrayBuffer();
}

/**
 * Returns a `WebAssembly` object that compiles synchronously. Each boot has its own, because programs may replace its
 * members.
 */
export function makeWebAssembly(memories?: MemorySource): object {
  const instantiate = async (source: object, imports?: object): Promise<object> => {
    if (source instanceof engine.Module) return new engine.Instance(source, imports);
    const module = moduleOf(source as ArrayBuffer);
    const instance = memories?.instantiate(module, bytesOf(source as ArrayBuffer), imports);
    return { module, instance: instance ?? new engine.Instance(module, imports) };
  };
  const construct = (_: unknown, [limits]: [Limits]): WasmMemory =>
    limits.shared ? new engine.Memory(limits) : memories!.create(limits);
  const own = {
    ...(memories && { Memory: new Proxy(engine.Memory, { construct }) }),
    compile: async (source: ArrayBuffer) => moduleOf(source),
    instantiate,
    compileStreaming: async (source: unknown) => moduleOf(await bodyOf(source)),
    instantiateStreaming: async (source: unknown, imports?: object) => instantiate(await bodyOf(source), imports),
  };
  return Object.create(engine, Object.getOwnPropertyDescriptors(own));
}
