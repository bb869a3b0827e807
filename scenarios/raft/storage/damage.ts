/** Makes damaged copies of a node's files, and provides an in-memory disk from which recovery can read them. */
import { type Disk, DiskError, type File, type Host, type HostRandom } from "../../../sim/host.ts";
import type { DiskHost } from "../../../systems/kit/files.ts";
import { BLOCK_BYTES } from "../../../systems/raft/wal-format.ts";

/** The contents of a node's files by name, sorted by name. */
export type Files = ReadonlyMap<string, Uint8Array>;

export const DAMAGE_IN_PLACE = ["flip", "zero", "misdirect"] as const;
export const DAMAGE_OF_LENGTH = ["cut", "delete"] as const;

export type Damage = {
  readonly kind: (typeof DAMAGE_IN_PLACE)[number] | (typeof DAMAGE_OF_LENGTH)[number];
  readonly name: string;
  readonly offset: number;
};

export function damaged(random: HostRandom, files: Files, { kind, name, offset }: Damage): Files {
  const copy = new Map(files);
  const bytes = files.get(name)!.slice();
  const start = offset - (offset % BLOCK_BYTES);
  const block = bytes.subarray(start, start + BLOCK_BYTES);
  if (kind === "flip") bytes[offset] = bytes[offset]! ^ (1 << random.below(8));
  else if (kind === "zero") block.fill(0);
  else if (kind === "misdirect") {
    const source = random.pick([...files.values()]);
    const from = BLOCK_BYTES * random.below(Math.ceil(source.length / BLOCK_BYTES));
    block.set(source.subarray(from, from + block.length));
  }
  if (kind === "delete") copy.delete(name);
  else copy.set(name, kind === "cut" ? bytes.slice(0, random.pick([start, offset])) : bytes);
  return copy;
}

/** Returns a view of `host` with a read-only disk that contains only `files`. */
export function readingFrom(host: Host, files: Files): DiskHost {
  const open = async (path: string): Promise<Pick<File, "size" | "read" | "close">> => {
    const bytes = files.get(path.slice(path.lastIndexOf("/") + 1));
    if (bytes === undefined) throw new DiskError("ENOENT", path);
    return {
      size: async () => bytes.length,
      read: async ({ offset, length }) => bytes.subarray(offset, offset + length),
      close: async () => undefined,
    };
  };
  return { timers: host.timers, mark: host.mark, disk: { open } as unknown as Disk };
}
