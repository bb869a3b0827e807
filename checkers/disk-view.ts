/** The read-only view of a simulated disk that monitors use. `Control.host(name).disk` has this type. */
export type DiskView = {
  fileSizes(): readonly FileSize[];
  /** Returns the files with only their durable contents, which are certain to survive a power loss. */
  durableFiles(): readonly { readonly path: string; readonly bytes: Uint8Array }[];
  durableFile(path: string): Uint8Array | null;
  /** True if a sync has reported success for data that is not durable. */
  readonly hasFalseClaims: boolean;
  readonly hasLastingHarm: boolean;
  readonly lastingHarm: readonly { readonly kind: string }[];
};

export type FileSize = { readonly path: string; readonly bytes: number; readonly durableBytes: number };
