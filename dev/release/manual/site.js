// SPDX-License-Identifier: Apache-2.0
// The search reads a leading dash as "exclude this word", so a flag such as --max-txn-ops would find nothing.
// The theme has no setting for that, so this removes the dashes from each query on its way to the search worker.
const post = Worker.prototype.postMessage;
Worker.prototype.postMessage = function (message) {
  const isQuery = typeof message?.data === "string";
  post.call(this, isQuery ? { ...message, data: message.data.replace(/-+/g, " ").trim() } : message);
};
