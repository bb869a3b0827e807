export function bundle(options: {
  readonly root: string;
  readonly entries: Record<string, string>;
  readonly outdir: string;
  readonly isShipped: boolean;
}): Promise<string[]>;
