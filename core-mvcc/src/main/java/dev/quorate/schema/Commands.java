/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.schema;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.bytes.ProtoReader;
import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.api.message.KvMessages;
import dev.quorate.api.message.LeaseMessages;
import dev.quorate.api.message.MaintenanceMessages;
import dev.quorate.schema.Command.Checkpoint;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/**
 * Encoding of normal log entries: the message {@code etcdserverpb.InternalRaftRequest}, which contains a header and one
 * command.
 *
 * <p>The output is identical to that of protobuf-go, which writes fields in the order of their numbers. So the header
 * (100) follows key and lease commands, and precedes auth and cluster commands. Decoding accepts any order and skips
 * unknown fields. Malformed data always causes a {@link dev.quorate.api.bytes.MalformedProtoException}, and no other
 * exception.
 */
@API(status = API.Status.INTERNAL)
public final class Commands {
    private static final int ID = 1;
    private static final int HEADER = 100;

    /** A field of the header that etcd lacks, and skips. Applying an entry never reads it. */
    private static final int PROPOSED_MILLIS = 1000;

    private Commands() {}

    /** Decoded entry. */
    public record Decoded(CommandHeader header, Command<?> command) {}

    /**
     * Encodes a command.
     *
     * @return the data of an entry
     */
    public static Bytes encode(CommandHeader header, Command<?> command) {
        return encode(header, command, 0);
    }

    /** Encodes a command with the wall-clock time at which it is proposed; 0 for none. */
    public static Bytes encode(CommandHeader header, Command<?> command, long millis) {
        ProtoWriter writer = new ProtoWriter(capacity(command));
        if (command.field() < HEADER) {
            write(writer, command);
            write(writer, header, millis);
        } else {
            write(writer, header, millis);
            write(writer, command);
        }
        return writer.toBytes();
    }

    /**
     * Decodes the data of an entry.
     *
     * @param data the data, not empty
     * @return header and command; their bytes are slices of the data
     * @throws dev.quorate.api.bytes.MalformedProtoException if the data is malformed
     */
    public static Decoded decode(Bytes data) {
        CommandHeader header = CommandHeader.of(0);
        Command<?> command = new Command.Unknown(0, Bytes.EMPTY);
        ProtoReader reader = new ProtoReader(data);
        while (reader.next()) {
            int field = reader.field();
            switch (field) {
                case ID -> header = withId(header, reader.varint());
                case HEADER -> header = header(reader.message());
                default -> command = command(field, reader.bytes());
            }
        }
        return new Decoded(header, command);
    }

    /** Returns the time at which an entry was proposed; 0 if it has none, as those of etcd. */
    public static long proposedMillis(Bytes data) {
        for (ProtoReader entry = new ProtoReader(data); entry.next(); ) {
            if (entry.field() != HEADER) {
                entry.skip();
                continue;
            }
            for (ProtoReader header = entry.message(); header.next(); header.skip()) {
                if (header.field() == PROPOSED_MILLIS) {
                    return header.varint();
                }
            }
        }
        return 0;
    }

    private static CommandHeader withId(CommandHeader header, long id) {
        // Old versions of etcd send the request id in this field instead of the header.
        return header.id() == 0 ? new CommandHeader(id, header.username(), header.authRevision()) : header;
    }

    private static CommandHeader header(ProtoReader reader) {
        long id = 0;
        String username = "";
        long authRevision = 0;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> id = reader.varint();
                case 2 -> username = reader.string();
                case 3 -> authRevision = reader.varint();
                default -> reader.skip();
            }
        }
        return new CommandHeader(id, username, authRevision);
    }

    private static void write(ProtoWriter writer, CommandHeader header, long millis) {
        int mark = writer.begin(HEADER);
        writer.varint(1, header.id()).string(2, header.username()).varint(3, header.authRevision());
        writer.varint(PROPOSED_MILLIS, millis);
        writer.end(mark);
    }

    private static int capacity(Command<?> command) {
        if (command instanceof Command.Put put) {
            return put.request().key().length() + put.request().value().length() + 72;
        }
        return 128;
    }

    private static void write(ProtoWriter writer, Command<?> command) {
        int field = command.field();
        if (field != 0) {
            int mark = writer.begin(field);
            command.writeTo(writer);
            writer.end(mark);
        }
    }

    private static Command<?> command(int field, Bytes message) {
        ProtoReader reader = new ProtoReader(message);
        return switch (CommandKind.ofField(field)) {
            case PUT -> new Command.Put(KvMessages.put(reader));
            case TXN -> new Command.Txn(KvMessages.txn(reader));
            case DELETE_RANGE -> new Command.DeleteRange(KvMessages.deleteRange(reader));
            case RANGE -> new Command.Range(KvMessages.range(reader));
            case COMPACTION -> new Command.Compaction(KvMessages.compaction(reader));
            case LEASE_GRANT -> new Command.LeaseGrant(LeaseMessages.grantRequest(reader));
            case LEASE_REVOKE ->
                new Command.LeaseRevoke(LeaseMessages.revokeRequest(reader).id());
            case LEASE_CHECKPOINT -> leaseCheckpoint(reader);
            case ALARM -> new Command.Alarm(MaintenanceMessages.alarmRequest(reader));
            case CLUSTER_VERSION_SET -> clusterVersionSet(reader);
            case CLUSTER_MEMBER_ATTR_SET -> clusterMemberAttrSet(reader);
            case DOWNGRADE_INFO_SET -> downgradeInfoSet(reader);
            case AUTHENTICATE -> AuthCommands.authenticate(message);
            case UNKNOWN -> new Command.Unknown(field, message);
            default -> AuthCommands.decode(field, message);
        };
    }

    private static Command<?> leaseCheckpoint(ProtoReader reader) {
        List<Checkpoint> checkpoints = new ArrayList<>();
        while (reader.next()) {
            if (reader.field() == 1) {
                checkpoints.add(checkpoint(reader.message()));
            } else {
                reader.skip();
            }
        }
        return new Command.LeaseCheckpoint(checkpoints);
    }

    private static Checkpoint checkpoint(ProtoReader reader) {
        long id = 0;
        long remaining = 0;
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> id = reader.varint();
                case 2 -> remaining = reader.varint();
                default -> reader.skip();
            }
        }
        return new Checkpoint(id, remaining);
    }

    private static Command<?> clusterVersionSet(ProtoReader reader) {
        String version = "";
        while (reader.next()) {
            if (reader.field() == 1) {
                version = reader.string();
            } else {
                reader.skip();
            }
        }
        return new Command.ClusterVersionSet(version);
    }

    private static Command<?> clusterMemberAttrSet(ProtoReader reader) {
        long member = 0;
        String name = "";
        List<String> clientUrls = new ArrayList<>();
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> member = reader.varint();
                case 2 -> {
                    ProtoReader attributes = reader.message();
                    while (attributes.next()) {
                        switch (attributes.field()) {
                            case 1 -> name = attributes.string();
                            case 2 -> clientUrls.add(attributes.string());
                            default -> attributes.skip();
                        }
                    }
                }
                default -> reader.skip();
            }
        }
        return new Command.ClusterMemberAttrSet(member, name, clientUrls);
    }

    private static Command<?> downgradeInfoSet(ProtoReader reader) {
        boolean enabled = false;
        String version = "";
        while (reader.next()) {
            switch (reader.field()) {
                case 1 -> enabled = reader.bool();
                case 2 -> version = reader.string();
                default -> reader.skip();
            }
        }
        return new Command.DowngradeInfoSet(enabled, version);
    }
}
