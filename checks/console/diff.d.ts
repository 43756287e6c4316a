// What the console uses of jsdiff, which the build takes from the WebJar.
export function diffArrays(
  before: string[],
  after: string[],
  options: { maxEditLength: number; comparator: (left: string, right: string) => boolean },
): { added?: boolean; removed?: boolean; value: string[] }[] | undefined;
