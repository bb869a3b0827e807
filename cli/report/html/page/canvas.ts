/** What every canvas of the page needs: its width, and the colours of the reader's scheme. */
import type { RefObject } from "preact";
import { useEffect, useState } from "preact/hooks";
import { COLOR_NAMES, type Colors } from "./picture.ts";

export function colorsNow(): Colors {
  const style = getComputedStyle(document.documentElement);
  return Object.fromEntries(COLOR_NAMES.map((name) => [name, style.getPropertyValue(`--${name}`).trim()])) as Colors;
}

/** True while the reader's system is dark; a canvas is drawn again when that changes. */
export function useDark(): boolean {
  const media = matchMedia("(prefers-color-scheme: dark)");
  const [isDark, setDark] = useState(media.matches);
  useEffect(() => {
    const listen = (): void => setDark(media.matches);
    media.addEventListener("change", listen);
    return () => media.removeEventListener("change", listen);
  }, []);
  return isDark;
}

/** The width of the room around an element, in pixels; 0 before it is known. */
export function useWidth(element: RefObject<HTMLElement | null>): number {
  const [width, setWidth] = useState(0);
  useEffect(() => {
    const room = element.current!.parentElement!;
    const measure = (): void => setWidth(room.clientWidth);
    measure();
    const observer = new ResizeObserver(measure);
    observer.observe(room);
    return () => observer.disconnect();
  }, []);
  return width;
}
