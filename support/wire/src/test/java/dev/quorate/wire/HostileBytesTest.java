/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.wire;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.MalformedProtoException;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.model.Events;
import dev.quorate.api.model.KeyValue;
import dev.quorate.api.mutation.Mutations;
import dev.quorate.api.seed.TestSeed;
import dev.quorate.raft.spi.ConfChange;
import dev.quorate.raft.spi.ConfChangeV2;
import dev.quorate.raft.spi.ConfState;
import dev.quorate.raft.spi.MessageBytes;
import dev.quorate.schema.AlarmRecords;
import dev.quorate.schema.Commands;
import dev.quorate.schema.LeaseRecord;
import dev.quorate.schema.RoleRecord;
import dev.quorate.schema.UserRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Decoders throw nothing but {@link MalformedProtoException}, whatever bytes they get. */
class HostileBytesTest {
    private static final List<Consumer<Bytes>> DECODERS = Stream.concat(
                    MethodsTest.methods()
                            .flatMap(method -> Stream.of(method.request(), method.response()))
                            .distinct()
                            .<Consumer<Bytes>>map(codec -> codec::decode),
                    others())
            .toList();

    private static Stream<Consumer<Bytes>> others() {
        return Stream.of(
                Commands::decode,
                KeyValue::decode,
                bytes -> Events.ofEncoded(List.of(bytes)).get(0),
                LeaseRecord::decode,
                AlarmRecords::decode,
                ConfChange::decode,
                ConfChangeV2::decode,
                ConfState::decode,
                UserRecord::decode,
                RoleRecord::decode,
                bytes -> MessageBytes.readMessage(new ProtoReader(bytes)));
    }

    @Test
    @Tag("slow")
    void decodesOrRefusesMutatedMessages() {
        Values values = new Values(TestSeed.random());
        List<String> valid = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            valid.add(Mutations.input(
                    Protos.of(values.commandHeader(), values.command()).toByteArray()));
            valid.add(Mutations.input(Protos.of(values.keyValue()).toByteArray()));
            valid.add(Mutations.input(Protos.of(values.txnRequest()).toByteArray()));
        }

        Mutations.ofFamily(MalformedProtoException.class, DECODERS)
                .checkMutationsOf(valid.stream()
                        .filter(message -> message.length() < 2000)
                        .toArray(String[]::new));
    }
}
