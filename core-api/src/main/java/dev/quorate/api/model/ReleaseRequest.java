/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import dev.quorate.api.bytes.Bytes;
import org.apiguardian.api.API;

/** Request to revoke a lease if a key has a create revision. */
@API(status = API.Status.INTERNAL)
public record ReleaseRequest(Bytes key, long createRevision, long lease) {}
