/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.api.model.AlarmMember;
import org.apiguardian.api.API;

/**
 * Encoding of active alarms in bucket {@code alarm}. The key is a message {@code etcdserverpb.AlarmMember}; the value
 * is empty.
 */
@API(status = API.Status.INTERNAL)
public final class AlarmRecords {
    private AlarmRecords() {}

    /**
     * Encodes an alarm.
     *
     * @return the message; empty for type {@code NONE} and member 0, which cannot be stored
     */
    public static Bytes encode(AlarmMember alarm) {
        ProtoWriter writer = new ProtoWriter(16);
        MaintenanceMessages.write(writer, alarm);
        return writer.toBytes();
    }

    /**
     * Decodes an alarm.
     *
     * @throws dev.quorate.api.bytes.MalformedProtoException if the message is malformed
     */
    public static AlarmMember decode(Bytes bytes) {
        return MaintenanceMessages.alarmMember(new ProtoReader(bytes));
    }
}
