/** The hint for JSON that holds its items in a field, as prd.json and Task Master's tasks.json do. */
import * as z from "zod/mini";
import { shellWord } from "../../platform/process/shell-word.ts";
import { STANDARD_INPUT } from "./item.ts";

const itemsSchema = z.array(z.looseObject({ title: z.string() })).check(z.minLength(1));
const MAX_RECIPES = 3;

/** A filter of jq for each array of items. It passes on no id, because every plan counts from 1. */
function filtersFor(value: unknown, path: string): string[] {
  if (typeof value !== "object" || value === null) return [];
  if (!Array.isArray(value)) {
    return Object.entries(value).flatMap(([key, inner]) =>
      filtersFor(inner, `${path}.${/^[a-z_]\w*$/i.test(key) ? key : JSON.stringify(key)}`)
    );
  }
  const items = itemsSchema.safeParse(value).data;
  if (items === undefined) return [];
  const has = (key: string): boolean => items.some((item) => key in item);
  const steps = [`${path}[]`];
  if (has("passes")) steps.push("select(.passes | not)");
  if (has("status")) steps.push('select(.status | IN("cancelled", "deferred") | not)');
  steps.push(`{${["title", ...["status", "state"].filter(has), "body: tojson"].join(", ")}}`);
  return [`[${steps.join(" | ")}]`];
}

export function unwrapHint(value: unknown, name: string): string | undefined {
  const file = name === STANDARD_INPUT ? "" : ` < ${shellWord(name)}`;
  const recipes = filtersFor(value, "").slice(0, MAX_RECIPES)
    .map((filter) => `\`jq ${shellWord(filter)}${file}\``);
  if (recipes.length === 0) return undefined;
  return `Take its items out with ${recipes.join(" or ")}, and pipe them to \`--from -\`.`;
}
