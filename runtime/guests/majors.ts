/** Majors of Node that guests run on: sources and bindings of its library differ, so each is tested by itself. */
export const GUEST_MAJORS: readonly string[] = ["20", "22", "24", "26"];

export function runsGuests(node: string): boolean {
  return GUEST_MAJORS.includes(node.split(".")[0]!);
}
