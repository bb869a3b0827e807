/** What a monitor may ask a simulated disk, without changing it. `Control.host(name).disk` has this type. */
export type DiskView = {
  fileSizes(): readonly FileSize[];
  /** The files as a power loss would certainly leave them. */
  durableFiles(): readonly { readonly path: string; readonly bytes: Uint8Array }[];
  durableFile(path: string): Uint8Array | null;
  /** A sync has reported success for data that is not durable. */
  readonly hasFalseClaims: boolean;
  readonly hasLastingHarm: boolean;
  readonly lastingHarm: readonly { readonly kind: string }[];
};

export type FileSize = { readonly path: string; readonly bytes: number; readonly durableBytes: number };
