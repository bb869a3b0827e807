/**
 * Type declarations for the optional packages that the emulators use, so that the sources compile whether or not those
 * packages are installed.
 */
declare module "wasmoon-lua5.1" {
  const lua: { readonly LuaApi: { initialize(): Promise<{ readonly module: unknown }> } };
  export = lua;
}

declare module "@electric-sql/pglite" {
  export class PGlite {
    static readonly defaultStartParams: readonly string[];
    static create(options: object): Promise<PGlite>;
    exec(sql: string): Promise<unknown>;
    execProtocolRawStream(message: Uint8Array, options: { onRawData(bytes: Uint8Array): void }): Promise<void>;
    close(): Promise<void>;
  }
}

declare module "fauxqs" {
  export function startFauxqs(options: { readonly port: number; readonly logger: boolean }): Promise<unknown>;
}
