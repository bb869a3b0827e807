/** Renders a command with a button that copies it. */
import type { JSX } from "preact";
import { useRef, useState } from "preact/hooks";

export function Command({ text }: { readonly text: string }): JSX.Element {
  const code = useRef<HTMLElement>(null);
  const [label, setLabel] = useState("Copy");
  const copy = (): void => {
    getSelection()!.selectAllChildren(code.current!);
    // Copy with `execCommand`, because `navigator.clipboard` is missing if a CI server serves the page over plain HTTP.
    setLabel(document.execCommand("copy") ? "Copied" : "Press Ctrl+C");
  };
  return (
    <span class="command">
      <code ref={code}>{text}</code>
      <button type="button" onClick={copy} onBlur={() => setLabel("Copy")} aria-live="polite">
        {label}
      </button>
    </span>
  );
}
