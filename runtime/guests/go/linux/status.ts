/** Writes the results of `stat` and `statfs` into a Go program's memory. */
import type { FileSystem } from "../../../../sim/disk/file-system.ts";
import type { Node } from "../../../../sim/disk/names.ts";
import type { SystemFiles } from "../../../../sim/disk/system-calls.ts";
import { spaceNumbers } from "../../files/status.ts";
import { FILE_TYPE } from "./abi.ts";
import { type Memory, WORD } from "./memory.ts";
import type { Task } from "./task.ts";
import type { Volume } from "./volume.ts";

const STATUS_BYTES = 128;
const SPACE_BYTES = 120;
const NAME_BYTES_MAX = 255;

/** The files that `bind` has created for Unix sockets. They remain on the disk after a restart. */
export const socketNodes: WeakSet<Node> = new WeakSet();
const inodes = new WeakMap<FileSystem, { readonly numbers: WeakMap<Node, number>; count: number }>();

/** Returns a file's inode number. The number survives a rename, which `os.SameFile` relies on. */
export function inodeOf({ calls: { fileSystem } }: Volume, node: Node): number {
  const known = inodes.get(fileSystem) ?? { numbers: new WeakMap(), count: 1 };
  inodes.set(fileSystem, known);
  if (!known.numbers.has(node)) known.numbers.set(node, ++known.count);
  return known.numbers.get(node)!;
}

/** Writes a `struct stat` to `address`. `numbers` is the array that the file operation `stat` or `fstat` returned. */
export function storeStatus(volume: Volume, address: number, node: Node, numbers: unknown): number {
  const [device = 0, mode = 0, links = 0, , , , blockBytes = 0, , size = 0, blocks = 0, ...times] = numbers as number[];
  const shown = socketNodes.has(node) ? FILE_TYPE.socket | 0o755 : mode;
  const head = [device, inodeOf(volume, node), shown + links * WORD, 0, 0, 0, size, blockBytes, blocks];
  return volume.task.memory.setFields(address, STATUS_BYTES, [...head, ...times.slice(0, 6)]);
}

/**
 * Writes a minimal `struct stat` with only a file type, for something that is not on the disk, such as a pipe or
 * device.
 */
export function storeType(memory: Memory, address: number, type: number): number {
  return memory.setFields(address, STATUS_BYTES, [0, 1, (type | 0o666) + WORD]);
}

export function storeSpace(task: Task, address: number, files: SystemFiles): number {
  const numbers = spaceNumbers(files.space(), 7, false) as Float64Array;
  return task.memory.setFields(address, SPACE_BYTES, [...numbers, 0, NAME_BYTES_MAX, numbers[1]!]);
}
