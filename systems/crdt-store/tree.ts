/** The stores of a movable tree (calls: move, remove) and of a Merkle register (call: put). */
import { merkleRegister, moveTree, textCodec } from "../crdt/index.ts";
import { compareText } from "../kit/text.ts";
import { type StoreKind, storeKind } from "./kind.ts";

const PER_MILLE = 1000;

export const TREE_KINDS: { readonly [type: string]: StoreKind } = {
  "move-tree": storeKind((_wallUs: unknown, clockStart: number) => {
    const tree = moveTree(textCodec);
    return {
      type: tree,
      prepare: (state, actor, { f, key, value }) => {
        const child = key ?? "";
        const [parent, meta] = f === "move" ? (value as readonly [string, string]) : ["", ""];
        const move = f === "move" ? tree.move(state, actor, { child, parent, meta }) : tree.remove(state, actor, child);
        const op = { ...move, time: Math.max(move.time, clockStart) };
        return { op, told: [op.time, op.actor, op.parent, op.meta] };
      },
      /**
       * Returns [node, parent, meta] for every node that was ever placed, sorted by node. It finds the nodes through
       * `childrenOf`, so that reads also test the index of children.
       */
      show: (state) =>
        [...new Set([...state.places.values()].map(({ parent }) => parent))]
          .flatMap((parent) => tree.childrenOf(state, parent))
          .sort(compareText)
          .map((node) => [node, tree.parentOf(state, node) ?? null, tree.metaOf(state, node) ?? null]),
    };
  }),
};

export const MERKLE_KINDS: { readonly [type: string]: StoreKind } = {
  "merkle-register": storeKind(() => {
    const register = merkleRegister(textCodec);
    return {
      type: register,
      /**
       * The call's value is [text, share]. The write replaces the first `share` thousandths of the current heads,
       * rounded up, so 1000 replaces all of them.
       */
      prepare: (state, _actor, { value }) => {
        const [text, share] = value as readonly [string, number];
        const heads = register.read(state).map(({ hash }) => hash);
        const op = register.write(state, text, heads.slice(0, Math.ceil((heads.length * share) / PER_MILLE)));
        return { op, told: { hash: register.hashOf(op), children: op.children } };
      },
      show: (state) => register.read(state).map(({ hash, value }) => [hash, value]),
    };
  }),
};
