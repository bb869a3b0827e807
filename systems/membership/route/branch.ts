/** Multicast trees as messages carry them: each node receives the subtree below it. */
import { listOf, type Shape, TEXT } from "../../kit/shape.ts";
import type { Branch } from "../membership.ts";

export const BRANCHES: Shape<readonly Branch[]> = listOf({
  size: (branch) => branch.sizeBytes,
  write: (writer, { node, children }) => {
    writer.text(node);
    BRANCHES.write(writer, children);
  },
  read: (reader) => makeBranch(TEXT.read(reader), BRANCHES.read(reader)),
});

export function makeBranch(node: string, children: readonly Branch[]): Branch {
  return { node, children, sizeBytes: TEXT.size(node) + BRANCHES.size(children) };
}
