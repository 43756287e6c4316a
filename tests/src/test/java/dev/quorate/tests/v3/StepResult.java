/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import java.util.List;

/**
 * Result of a step at one server.
 *
 * @param text the part that is compared
 * @param messages the response messages in order of arrival
 */
public record StepResult(String text, List<Message> messages) {
    public static StepResult of(String text) {
        return new StepResult(text, List.of());
    }

    public boolean isRejected() {
        return text.startsWith(ResponseFormat.ERROR);
    }

    /** Returns the revision in the header of the last message, or 0 if there is none. */
    public long revision() {
        if (messages.isEmpty()) {
            return 0;
        }
        Message last = messages.getLast();
        FieldDescriptor header = last.getDescriptorForType().findFieldByName("header");
        if (header == null) {
            return 0;
        }
        Message value = (Message) last.getField(header);
        return (Long) value.getField(value.getDescriptorForType().findFieldByName("revision"));
    }
}
