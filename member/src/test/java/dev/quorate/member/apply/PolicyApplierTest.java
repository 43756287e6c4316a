/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import dev.quorate.alarm.AlarmStore;
import dev.quorate.alarm.Quota;
import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.PutResponse;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.ResponseHeader;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.member.replication.AppliedWithFailureException;
import dev.quorate.member.replication.CommandProposal;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.CommandKind;
import dev.quorate.schema.CommandStage;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class PolicyApplierTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final KeyRange RANGE = KeyRange.single(KEY);
    private static final Command<?> PUT = new Command.Put(PutRequest.of(KEY, KEY));
    private static final Command<?> DELETE = new Command.DeleteRange(DeleteRangeRequest.of(RANGE));
    private static final Command<?> GRANT = new Command.LeaseGrant(new LeaseGrantRequest(60, 1));
    private static final Command<?> REVOKE = new Command.LeaseRevoke(1);
    private static final Command<?> COMPACT = new Command.Compaction(new CompactionRequest(1, false));
    private static final Command<?> READ = new Command.Range(RangeRequest.of(KEY));
    private static final Command<?> READ_ONLY_TXN =
            new Command.Txn(new TxnRequest(List.of(), List.of(RangeRequest.of(KEY)), List.of()));
    private static final Command<?> WRITING_TXN =
            new Command.Txn(new TxnRequest(List.of(), List.of(PutRequest.of(KEY, KEY)), List.of()));
    private static final Command<?> DISARM =
            new Command.Alarm(new AlarmRequest(AlarmAction.DEACTIVATE, 1, AlarmType.CORRUPT));

    private final AlarmStore alarms = new AlarmStore(List.of());
    private final List<String> applied = new ArrayList<>();
    private final CompletableFuture<Void> alarmActivated = new CompletableFuture<>();

    /** Applies a command to a member with the given quota and storage size. Returns the error for the client. */
    private @Nullable RuntimeException apply(long quotaBytes, long usedBytes, Command<?> command) {
        CommandStage next = (CommandStage) Proxy.newProxyInstance(
                CommandStage.class.getClassLoader(), new Class<?>[] {CommandStage.class}, (proxy, method, args) -> {
                    applied.add(command.kind().label());
                    return null;
                });
        PolicyApplier policy = new PolicyApplier(
                next, alarms, new Quota(quotaBytes, () -> usedBytes, () -> false), cost -> alarmActivated);
        try {
            policy.apply(
                    command, new CommandContext(CommandHeader.of(1), 1, new WriteBatch(), ResponseMemory.UNLIMITED));
            return null;
        } catch (EtcdException | AppliedWithFailureException e) {
            return e;
        }
    }

    private void rejects(EtcdError error, Command<?> command) {
        assertThat(apply(-1, 0, command))
                .as(command.kind().label())
                .isInstanceOfSatisfying(
                        EtcdException.class,
                        failure -> assertThat(failure.is(error)).isTrue());
        assertThat(applied).isEmpty();
    }

    private void applies(Command<?> command) {
        assertThat(apply(-1, 0, command)).as(command.kind().label()).isNull();
        assertThat(applied).hasSize(1);
        applied.clear();
    }

    @Test
    void rejectsOnlyCommandsThatNeedSpaceDuringNoSpaceAlarm() {
        alarms.activate(1, AlarmType.NOSPACE);

        List.of(PUT, WRITING_TXN, GRANT).forEach(command -> rejects(EtcdError.NO_SPACE, command));
        List.of(READ_ONLY_TXN, DELETE, COMPACT, REVOKE, READ, DISARM).forEach(this::applies);
    }

    @Test
    void rejectsKeyAndLeaseCommandsDuringCorruptAlarm() {
        alarms.activate(1, AlarmType.CORRUPT);

        List.of(PUT, WRITING_TXN, READ_ONLY_TXN, GRANT, REVOKE, DELETE, COMPACT, READ)
                .forEach(command -> rejects(EtcdError.CORRUPT, command));
        applies(DISARM);
    }

    @Test
    void appliesACommandThatExceedsTheLocalQuotaAndReportsNoSpace() {
        RuntimeException outcome = apply(1000, 2000, PUT);

        assertThat(applied).containsExactly("Put");
        assertThat(outcome).isInstanceOfSatisfying(AppliedWithFailureException.class, failure -> {
            assertThat(failure.reported()).isSameAs(alarmActivated);
            assertThat(failure.failure()).hasMessage(EtcdError.NO_SPACE.text());
        });
    }

    @Test
    void reportsNoSpaceToTheClientAfterTheAlarmIsActive() {
        CommandStage exceeded = (CommandStage) Proxy.newProxyInstance(
                CommandStage.class.getClassLoader(), new Class<?>[] {CommandStage.class}, (proxy, method, args) -> {
                    throw new AppliedWithFailureException(alarmActivated, EtcdError.NO_SPACE.exception());
                });
        CommandProposal<PutResponse> proposal =
                new CommandProposal<>(1, Bytes.EMPTY, CommandKind.PUT, 0, ResponseMemory.UNLIMITED);
        proposal.apply(
                exceeded,
                new Command.Put(PutRequest.of(KEY, KEY)),
                new CommandContext(CommandHeader.of(1), 1, new WriteBatch(), ResponseMemory.UNLIMITED));
        proposal.finish();
        assertThat(proposal).isNotDone();

        alarmActivated.complete(null);
        assertThatExceptionOfType(java.util.concurrent.CompletionException.class)
                .isThrownBy(proposal::join)
                .withMessageContaining(EtcdError.NO_SPACE.text());
    }

    @Test
    void completesAProposalWithItsResponse() {
        PutResponse response = new PutResponse(ResponseHeader.ofRevision(2), null);
        CommandStage target = (CommandStage) Proxy.newProxyInstance(
                CommandStage.class.getClassLoader(),
                new Class<?>[] {CommandStage.class},
                (proxy, method, args) -> response);
        CommandProposal<PutResponse> proposal =
                new CommandProposal<>(1, Bytes.EMPTY, CommandKind.PUT, 0, ResponseMemory.UNLIMITED);
        proposal.apply(
                target,
                new Command.Put(PutRequest.of(KEY, KEY)),
                new CommandContext(CommandHeader.of(1), 1, new WriteBatch(), ResponseMemory.UNLIMITED));
        assertThat(proposal).isNotDone();
        proposal.finish();

        assertThat(proposal).isCompletedWithValue(response);
    }
}
