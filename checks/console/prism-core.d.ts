// What the console uses of Prism, which the build takes from the WebJar. This file defines a global.
declare const Prism: {
  languages: Record<string, object>;
  tokenize(text: string, grammar: object): (string | { type: string; length: number })[];
};
