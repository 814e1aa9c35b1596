/** Names the fields of a JSON Schema by paths such as `tickets.state`. */
import type * as z from "zod/mini";

export type JsonSchema = z.core.JSONSchema.JSONSchema;

/** The description of each path. */
export type Descriptions = Readonly<Record<string, string>>;

export interface Field {
  readonly path: string;
  readonly schema: JsonSchema;
  readonly isOptional: boolean;
}

export const within = (parent: string, fields: Descriptions): Descriptions =>
  Object.fromEntries(Object.entries(fields).map(([path, text]) => [`${parent}.${path}`, text]));

export const documentName = ({ properties }: JsonSchema): string | undefined =>
  (properties?.schema as JsonSchema | undefined)?.const?.toString();

/** The objects that a value can be, or be an array of. */
export function objectsIn(schema: JsonSchema): JsonSchema[] {
  if (schema.properties) return [schema];
  if (schema.items) return objectsIn(schema.items as JsonSchema);
  return (schema.anyOf ?? schema.oneOf ?? []).flatMap(objectsIn);
}

/** All fields at any depth, except those of other documents inside this one. */
export function fieldsOf({ properties = {}, required = [] }: JsonSchema, prefix = ""): Field[] {
  return Object.entries(properties as Record<string, JsonSchema>).flatMap(([name, schema]) => [
    { path: prefix + name, schema, isOptional: !required.includes(name) },
    ...objectsIn(schema).filter((inner) => !documentName(inner))
      .flatMap((inner) => fieldsOf(inner, `${prefix}${name}.`)),
  ]);
}
