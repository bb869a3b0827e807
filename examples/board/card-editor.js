// Binds CodeMirror to the text of one card.
import { defaultKeymap } from "@codemirror/commands";
import { Annotation, EditorState, StateEffect, StateField } from "@codemirror/state";
import { Decoration, EditorView, keymap, WidgetType } from "@codemirror/view";

/** The origin of updates that an editor already shows. */
export const TYPING = "typing";

const fromPatch = Annotation.define();
const setPeers = StateEffect.define();

class Caret extends WidgetType {
  toDOM() {
    return Object.assign(document.createElement("span"), { className: "peer" });
  }
}
const caret = Decoration.widget({ widget: new Caret(), side: 1 });
const peers = StateField.define({
  create: () => Decoration.none,
  update: (carets, { effects, changes }) => effects.find((it) => it.is(setPeers))?.value ?? carets.map(changes),
  provide: (field) => EditorView.decorations.from(field),
});

/** `text` comes from the patch that inserts the card, because later patches continue from that. */
export function createEditor(board, { id, text, onSelect }) {
  const type = ({ cards }, changes) => {
    const { text } = cards.get(id);
    changes.iterChanges((from, to, position, _end, inserted) => {
      text.delete(position, to - from);
      text.insert(position, inserted.toString());
    });
  };
  const view = new EditorView({
    doc: text,
    extensions: [
      peers,
      keymap.of(defaultKeymap),
      // By default, CodeMirror counts "\r\n" as one position.
      EditorState.lineSeparator.of("\n"),
      EditorView.lineWrapping,
      EditorView.contentAttributes.of({ "aria-label": "Text of the card" }),
    ],
    dispatchTransactions: (transactions) => {
      view.update(transactions);
      const own = transactions.filter((it) => !it.annotation(fromPatch) && (it.docChanged || it.selection));
      for (const { changes } of own) board.update((fields) => type(fields, changes), { origin: TYPING });
      if (own.length > 0) onSelect();
    },
  });

  return {
    view,
    cursor: () => board.fields.cards.get(id).text.cursorAt(view.state.selection.main.head),
    /** Discards the changes of the DOM that CodeMirror has not read yet. */
    redraw: () => view.setState(view.state),
    apply({ position, deleteCount, insert }, { movesCaret }) {
      const changes = { from: position, to: position + deleteCount, insert };
      const selection = movesCaret ? { anchor: position + insert.length } : undefined;
      view.dispatch({ changes, selection, annotations: fromPatch.of(true) });
    },
    showCursors(cursors) {
      const { text } = board.fields.cards.get(id);
      const positions = cursors.map((cursor) => positionIn(text, cursor)).filter((it) => it !== null);
      const carets = positions.map((position) => caret.range(position));
      view.dispatch({ effects: setPeers.of(Decoration.set(carets, true)) });
    },
  };
}

/** Returns the position of a peer's cursor, or null if the cursor is invalid or its character has not arrived yet. */
function positionIn(text, cursor) {
  try {
    return text.positionOf(Uint8Array.from(cursor));
  } catch {
    return null;
  }
}
