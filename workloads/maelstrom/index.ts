/** The entry point `seedbed/maelstrom`: tests of nodes that speak Maelstrom's protocol (docs/simulation/maelstrom.md). */
export type { MaelstromDefinition, MaelstromNode, MaelstromWorkload } from "./definition.ts";
export { maelstrom } from "./scenario.ts";
