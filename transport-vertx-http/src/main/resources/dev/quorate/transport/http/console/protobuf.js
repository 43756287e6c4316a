// The values of Kubernetes: "k8s\0" and a protobuf message. Without its schema, fields have numbers and guessed types.

import { hex, isBinary, textOf } from "./bytes.js";

const DEPTH_MAX = 24;
const FIELD_NUMBER_MAX = 2 ** 29 - 1;
const [VARINT, FIXED64, BYTES, FIXED32] = [0, 1, 2, 5];

/** @param {Uint8Array} bytes */
export const isKubernetes = (bytes) => String.fromCharCode(...bytes.subarray(0, 4)) === "k8s\0";

/** Returns the fields of a Kubernetes value as an indented tree, or undefined for other or malformed bytes. @param {Uint8Array} bytes */
export const fieldTree = (bytes) => (isKubernetes(bytes) && fields(bytes.subarray(4), 0)?.slice(0, -1)) || undefined;

/**
 * @param {Uint8Array} bytes
 * @param {number} depth
 * @returns {string | undefined} undefined if the bytes are no message
 */
function fields(bytes, depth) {
  let [at, tree] = [0, ""];
  function varint() {
    for (let shift = 0n, value = 0n; shift < 70n && at < bytes.length; shift += 7n) {
      value |= BigInt(bytes[at] & 0x7f) << shift;
      if (bytes[at++] < 0x80) return value;
    }
    return undefined;
  }
  const indent = "  ".repeat(depth);
  while (at < bytes.length) {
    const tag = Number(varint() ?? 0);
    const [number, type] = [Math.floor(tag / 8), tag % 8];
    const value = type === VARINT || type === BYTES ? varint() : type === FIXED64 ? 8n : type === FIXED32 ? 4n : undefined;
    if (!number || number > FIELD_NUMBER_MAX || value === undefined || (type !== VARINT && value > bytes.length - at)) return undefined;
    if (type === VARINT) {
      tree += `${indent}${number}: ${BigInt.asIntN(64, value)}\n`;
      continue;
    }
    const content = bytes.subarray(at, (at += Number(value)));
    // Many a short text is also a valid message, but hardly a message lacks control characters.
    const nested = type === BYTES && depth < DEPTH_MAX && content.some((byte) => byte < 0x20) && fields(content, depth + 1);
    if (nested) tree += `${indent}${number} {\n${nested}${indent}}\n`;
    else if (type === BYTES && !isBinary(content)) tree += `${indent}${number}: ${JSON.stringify(textOf(content))}\n`;
    else tree += `${indent}${number}: bytes ${Array.from(content, hex).join(" ")}\n`;
  }
  return tree;
}
