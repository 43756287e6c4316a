// What the console uses of js-yaml, which the build takes from the WebJar.
export class Type {
  constructor(tag: string, options: { kind: string; multi: boolean });
}
export class YAMLException extends Error {
  reason: string;
  mark?: { line: number };
}
export const DEFAULT_SCHEMA: { extend(types: Type[]): object };
export function loadAll(text: string, iterator: null, options: { schema: object }): unknown[];
