// A deleted card is only hidden, so that an undo can restore it, and its text still reaches every visitor. This erases
// the card once its deletion can no longer be undone.

/** A tab that has crashed cannot erase its cards, so every other tab does that after this time. */
const UNDO_MS = 24 * 60 * 60 * 1000;
/** The origin of erasures. The undo history must not record it. */
const ERASING = "erasing";

/** Starts erasing the cards that this tab deletes through the result's `deleteCard`. */
export function openTrash(board, history) {
  const tab = Math.random();

  function erase(isFinal) {
    const edit = ({ cards, trash }) => {
      for (const [id, deletion] of Object.entries(trash.read())) {
        if (!isFinal(id, deletion)) continue;
        if (!cards.has(id)) cards.erase(id);
        trash.erase(id);
      }
    };
    board.update(edit, { origin: ERASING });
  }

  board.subscribe(({ isLocal, origin }) => {
    if (isLocal && origin !== ERASING)
      erase((id, deletion) => deletion.tab === tab && !history.canRestore(["cards", id]));
  });
  addEventListener("pagehide", () => erase((_, deletion) => deletion.tab === tab));

  return {
    // The entry is part of the same update, so an undo removes it, and a redo brings it back.
    deleteCard: (id) =>
      board.update(({ cards, trash }) => {
        cards.delete(id);
        trash.at(id).set({ tab, atMs: Date.now() });
      }),
    /** Call this only while the board is in sync with the server, or it could erase a card that was restored. */
    eraseExpired: () => erase((_, { atMs }) => Date.now() - atMs > UNDO_MS),
  };
}
