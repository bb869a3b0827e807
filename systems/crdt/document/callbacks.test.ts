/** Calls every method of a document and its undo history from inside each callback, which may then throw. */
import { describe, expect, test } from "vitest";
import { CrdtDocument, crdtRecord, fugueText, UndoHistory } from "../index.ts";

const NOTE = crdtRecord({ title: fugueText });

const CALLS = {
  edit: ({ document }) => document.fields.title.push("e"),
  update: ({ document }) => document.update(({ title }) => title.insert(0, "u")),
  receive: ({ document, peer }) => document.receive(peer.save()),
  read: ({ document, peer }) => [document.read(), document.version(), document.changesSince(peer.version())],
  save: ({ document }) => CrdtDocument.load(NOTE, document.save()),
  subscribe: ({ document }) => document.subscribe(() => {})(),
  observe: ({ document }) => document.observe(() => {})(),
  undo: ({ history }) => history.undo(),
  redo: ({ history }) => [history.undo(), history.redo()],
  history: ({ document, history }) => [history.endStep(), history.stop(), new UndoHistory(document)],
};
const REFUSED_IN_UPDATE = ["receive", "observe", "undo", "redo"];

describe.each(["subscribe", "observe", "update"])("a callback of %s", (kind) => {
  const cases = Object.keys(CALLS).flatMap((call) => [false, true].map((throws) => [call, throws]));
  test.each(cases)("that calls %s (throws: %s) leaves all copies equal", (call, throws) => {
    const document = new CrdtDocument(NOTE);
    const history = new UndoHistory(document);
    const peer = new CrdtDocument(NOTE);
    peer.fields.title.push("p");
    let calls = 0;
    const callback = () => {
      if (calls++ > 0) return;
      CALLS[call]({ document, history, peer });
      if (throws) throw new RangeError("thrown");
    };
    if (kind !== "update") document[kind](callback);

    const copy = new CrdtDocument(NOTE);
    const inOrder = [];
    document.subscribe(({ changes }) => inOrder.push(copy.receive(changes)));
    let patched = "";
    document.observe(({ patches }) => {
      for (const { position, deleteCount, insert } of patches)
        patched = patched.slice(0, position) + insert + patched.slice(position + deleteCount);
    });

    const change = () =>
      document.update(({ title }) => {
        title.push("a");
        if (kind === "update") callback();
      });
    if (kind === "update" && REFUSED_IN_UPDATE.includes(call)) expect(change).toThrow(TypeError);
    else if (throws) expect(change).toThrow(kind === "update" ? RangeError : AggregateError);
    else change();
    document.fields.title.push("z");
    const { title } = document.read();
    expect([copy.read().title, patched, inOrder.includes(false)]).toEqual([title, title, false]);
  });
});
