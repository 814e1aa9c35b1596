/** Fits text into a number of bytes of the page. Escaping can make it five times as long. */
import { Buffer } from "node:buffer";
import { type Markup, markup } from "./html.ts";

export const sizeOf = ({ source }: Markup): number => Buffer.byteLength(source);

/** The first items whose markup fits. */
export function fitting<T>(items: readonly T[], bytes: number, render: (item: T) => Markup): T[] {
  let size = 0;
  const end = items.findIndex((item) => (size += sizeOf(render(item))) > bytes);
  return items.slice(0, end < 0 ? undefined : end);
}

/** The text, or its beginning and an ellipsis. */
export function clip(text: string, bytes: number): string {
  let kept = text.slice(0, bytes);
  while (sizeOf(markup`${kept}`) > bytes) kept = kept.slice(0, kept.length * 0.8);
  return kept === text ? text : `${kept}…`;
}
