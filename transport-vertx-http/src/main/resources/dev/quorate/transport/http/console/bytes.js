// Keys and values are bytes. Their text form loses none: parse(display(bytes)) gives the same bytes.

const encoder = new TextEncoder();
const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

// Over one character for each byte: well-formed UTF-8 beyond ASCII (RFC 3629), or else one such byte.
const NOT_ASCII =
  /([\xc2-\xdf][\x80-\xbf]|(?:\xe0[\xa0-\xbf]|\xed[\x80-\x9f]|[\xe1-\xec\xee\xef][\x80-\xbf])[\x80-\xbf]|(?:\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]|\xf4[\x80-\x8f])[\x80-\xbf]{2})|[\x80-\xff]/g;
// A joiner within an emoji has a visible effect.
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}](?<!\p{ExtPict}(?:\ufe0f|\p{EMod})?\u200d(?=\p{ExtPict}))/gu;

/** @param {Uint8Array} bytes */
const toBinary = (bytes) => Array.from(bytes, (byte) => String.fromCharCode(byte)).join("");

/** @param {string} binary */
const fromBinary = (binary) => new Uint8Array(binary.length).map((_, i) => binary.charCodeAt(i));

/** @param {Uint8Array} bytes */
export const toBase64 = (bytes) => btoa(toBinary(bytes));

/** @param {string} [text] absent if empty, as the gateway has it */
export const fromBase64 = (text = "") => fromBinary(atob(text));

/** @param {number} byte */
export const hex = (byte) => byte.toString(16).padStart(2, "0");

/** @param {Uint8Array} bytes */
const escaped = (bytes) => Array.from(bytes, (byte) => `\\x${hex(byte)}`).join("");

/**
 * Returns bytes as text, with \xNN for each byte of invalid UTF-8 or of an invisible character, and for a
 * backslash that would read as such an escape.
 * @param {Uint8Array} bytes
 * @param {boolean} [lines] whether line feeds and tabs stay as they are
 */
export function display(bytes, lines = false) {
  return toBinary(bytes)
    .replace(/\\(?=x[0-9a-f]{2})/g, "\\x5c")
    .replace(NOT_ASCII, (all, valid) => (valid ? decoder.decode(fromBinary(all)) : escaped(fromBinary(all))))
    .replace(INVISIBLE, (char) => (lines && "\n\t".includes(char) ? char : escaped(encoder.encode(char))));
}

/**
 * Returns the bytes of a text in which \xNN stands for a byte.
 * @param {string} text
 */
export function parse(text) {
  const binary = toBinary(encoder.encode(text));
  return fromBinary(binary.replace(/\\x([0-9a-f]{2})/g, (_, digits) => String.fromCharCode(parseInt(digits, 16))));
}

/**
 * Returns the end of the range of keys with a prefix: a zero byte if the range has no end.
 * @param {Uint8Array} prefix
 */
export function prefixEnd(prefix) {
  let length = prefix.length;
  while (length > 0 && prefix[length - 1] === 0xff) length--;
  return length ? prefix.slice(0, length).map((byte, i) => (i === length - 1 ? byte + 1 : byte)) : Uint8Array.of(0);
}

/**
 * Returns the address of a key in the console.
 * @param {Uint8Array} key
 */
export const keyLink = (key) => `#/keys?${new URLSearchParams({ key: display(key) })}`;
