// Routes every way to undo or redo to the board's history. The browser's own history knows nothing of other users'
// edits, so it would delete the wrong text.

const COMMANDS = { historyUndo: "undo", historyRedo: "redo" };
const LETTERS = { KeyZ: "z", KeyY: "y", 90: "z", 89: "y" };

/** `redraw` must discard what the browser has changed in the editors. */
export function bindUndo(history, { redraw }) {
  document.querySelector("#undo").onclick = () => history.undo();
  document.querySelector("#redo").onclick = () => history.redo();

  addEventListener("keydown", (event) => {
    // While an input method composes text, the keys are its own.
    if (!(event.ctrlKey || event.metaKey) || event.altKey || event.isComposing) return;
    const letter = letterOf(event);
    if (letter !== "z" && letter !== "y") return;
    event.preventDefault();
    if (event.shiftKey || letter === "y") history.redo();
    else history.undo();
  });

  // Menus and gestures announce their command, which is then cancelled. `execCommand` only reports it afterwards.
  const onCommand = (event) => {
    const command = COMMANDS[event.inputType];
    if (command === undefined) return;
    event.stopPropagation();
    if (event.type === "input") redraw();
    else if (event.cancelable) event.preventDefault();
    else return;
    history[command]();
  };
  for (const type of ["beforeinput", "input"]) addEventListener(type, onCommand, { capture: true });
}

/** Returns the Latin letter of a shortcut. A layout with another script, such as Russian, uses the key's position. */
function letterOf({ key, code, keyCode }) {
  if (/^\p{Script=Latin}$/u.test(key)) return key.toLowerCase();
  // Dvorak has punctuation at the position of Z, and so does Arabic with Shift. Only `keyCode` tells them apart.
  return LETTERS[/^[ -~]$/.test(key) ? keyCode : code];
}
