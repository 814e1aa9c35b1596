/** Compares the JSON Schema of a release with today's. */

/** Who writes the document: agentq its `output`, and the user its `input`. */
export type Direction = "output" | "input";

const LOWER_LIMITS = ["minimum", "exclusiveMinimum", "minItems", "minLength"];
const UPPER_LIMITS = ["maximum", "exclusiveMaximum", "maxItems", "maxLength"];

/** The members of a union, each with one type. */
function variantsOf(schema) {
  const members = schema.anyOf ?? schema.oneOf;
  if (members) return members.flatMap(variantsOf);
  return [schema.type ?? "any"].flat().map((type) => ({ ...schema, type }));
}

const valuesOf = (variant) => "const" in variant ? [variant.const] : variant.enum;
const requiredOf = (variant): string[] => variant.required ?? [];

/** The fields that an object has, whichever member of the union it is. */
function alwaysPresent(variants): string[] {
  const objects = variants.filter(({ type }) => type === "object").map(requiredOf);
  return (objects[0] ?? []).filter((name) => objects.every((names) => names.includes(name)));
}

function narrowings(old, now, path: string): string[] {
  const limits = [
    ...LOWER_LIMITS.filter((limit) => now[limit] > (old[limit] ?? -Infinity)),
    ...UPPER_LIMITS.filter((limit) => now[limit] < (old[limit] ?? Infinity)),
  ];
  const demanded = requiredOf(now).filter((name) => !requiredOf(old).includes(name));
  return [
    ...limits.map((limit) => `${path} has a stricter ${limit}`),
    ...demanded.map((name) => `${path}.${name} is required`),
    ...valuesOf(now) && !valuesOf(old) ? [`${path} takes only some values`] : [],
  ];
}

function variantBreaks(old, now, path: string, direction: Direction): string[] {
  const below = (oldPart, newPart, name: string) => {
    if (typeof oldPart !== "object") return [];
    if (typeof newPart !== "object") return [`${name} is gone`];
    return schemaBreaks(oldPart, newPart, name, direction);
  };
  const lostValues = (valuesOf(old) ?? []).filter((value) =>
    valuesOf(now)?.includes(value) === false
  );
  const optional = requiredOf(old).filter((name) => !requiredOf(now).includes(name));
  return [
    ...lostValues.map((value) => `${path} has lost the value ${value}`),
    ...direction === "input"
      ? narrowings(old, now, path)
      : optional.map((name) => `${path}.${name} may be absent`),
    ...Object.entries(old.properties ?? {})
      .flatMap(([name, field]) => below(field, now.properties?.[name], `${path}.${name}`)),
    ...below(old.items, now.items, `${path}[]`),
    ...below(old.additionalProperties, now.additionalProperties, `${path}.*`),
  ];
}

/** What a script that follows `old` could trip over. New fields, values and members of a union are compatible. */
export function schemaBreaks(old, now, path: string, direction: Direction): string[] {
  const [before, after] = [variantsOf(old), variantsOf(now)];
  const breaks = before.flatMap((variant) => {
    const [closest] = after.filter(({ type }) => type === variant.type)
      .map((candidate) => variantBreaks(variant, candidate, path, direction))
      .sort((a, b) => a.length - b.length);
    return closest ?? [`${path} is never ${variant.type}`];
  });
  if (direction === "output") {
    const newTypes = after.filter(({ type }) => !before.some((variant) => variant.type === type));
    const optional = alwaysPresent(before).filter((name) => !alwaysPresent(after).includes(name));
    breaks.push(
      ...newTypes.map(({ type }) => `${path} may be ${type}`),
      ...optional.map((name) => `${path}.${name} may be absent`),
    );
  }
  return [...new Set(breaks)];
}
