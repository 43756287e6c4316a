/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.mvcc;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.EventType;
import org.apiguardian.api.API;

/**
 * A change of one key.
 *
 * @param type put or delete
 * @param created whether a put created the key, so that there is no previous value
 * @param main main revision of the change
 * @param sub sub revision of the change
 * @param key the key; may share the memory of the record
 * @param record the message {@code mvccpb.KeyValue} as it appears in an event; for a deletion, it contains only key and
 *     mod revision
 */
@API(status = API.Status.INTERNAL)
public record Change(EventType type, boolean created, long main, long sub, Bytes key, Bytes record) {}
