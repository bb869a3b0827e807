/**
 * The major versions of Node that guests support. Node's internals differ between them, so each is tested separately.
 */
export const GUEST_MAJORS: readonly string[] = ["20", "22", "24", "26"];

export function runsGuests(node: string): boolean {
  return GUEST_MAJORS.includes(node.split(".")[0]!);
}
