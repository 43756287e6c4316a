// SPDX-License-Identifier: Apache-2.0
// Rewrites each query on its way to the search worker, because the theme has no settings for this.
function rewriteQuery(query) {
  // The search reads a leading dash as "exclude this word", so a flag such as --max-txn-ops would find nothing.
  const text = query.replace(/-+/g, " ").trim();
  if (!text || /["+*^~\\]|\b(title|text):\S/.test(text)) return text; // the reader uses the search's own syntax

  // The search takes each word as a prefix, so "CA" would match "cache", unless the word has a weight such as ^5.
  // Whole words count most. Longer words also count as prefixes, which finds plurals and the word being typed.
  const trimmed = text.split(/[\s:]+/).map((word) => word.replace(/^\W+|\W+$/g, "")); // as in the index
  const words = trimmed.filter(Boolean);
  const prefixes = words.filter((word, i) => word.length >= (i === words.length - 1 ? 3 : 4));
  return [...words.map((word) => `${word}^5`), ...prefixes].join(" ");
}

const post = Worker.prototype.postMessage;
Worker.prototype.postMessage = function (message) {
  const isQuery = typeof message?.data === "string";
  post.call(this, isQuery ? { ...message, data: rewriteQuery(message.data) } : message);
};
