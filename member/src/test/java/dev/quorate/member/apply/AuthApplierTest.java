/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.member.apply;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.memory.ResponseMemory;
import dev.quorate.api.model.AlarmAction;
import dev.quorate.api.model.AlarmRequest;
import dev.quorate.api.model.AlarmType;
import dev.quorate.api.model.CompactionRequest;
import dev.quorate.api.model.DeleteRangeRequest;
import dev.quorate.api.model.KeyRange;
import dev.quorate.api.model.LeaseGrantRequest;
import dev.quorate.api.model.PutRequest;
import dev.quorate.api.model.RangeRequest;
import dev.quorate.api.model.TxnRequest;
import dev.quorate.api.platform.Metrics;
import dev.quorate.api.storage.WriteBatch;
import dev.quorate.api.storage.memory.MapStorageEngine;
import dev.quorate.auth.AuthStore;
import dev.quorate.auth.RequestRules;
import dev.quorate.auth.SimpleTokens;
import dev.quorate.lease.LeaseSettings;
import dev.quorate.lease.Lessor;
import dev.quorate.schema.AuthCommand;
import dev.quorate.schema.Buckets;
import dev.quorate.schema.Command;
import dev.quorate.schema.CommandContext;
import dev.quorate.schema.CommandHeader;
import dev.quorate.schema.CommandStage;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class AuthApplierTest {
    private static final Bytes KEY = Bytes.utf8("key");
    private static final Bytes ROOT = Bytes.utf8("root");
    private static final List<Command<?>> RESTRICTED = List.of(
            new Command.Range(RangeRequest.of(KEY)),
            new Command.Put(PutRequest.of(KEY, KEY)),
            new Command.DeleteRange(DeleteRangeRequest.of(KeyRange.single(KEY))),
            new Command.Txn(new TxnRequest(List.of(), List.of(), List.of(PutRequest.of(KEY, KEY)))),
            new AuthCommand.Disable(),
            new AuthCommand.UserGrantRole(Bytes.utf8("guest"), ROOT),
            new AuthCommand.RoleAdd(KEY));

    private final AuthStore auth = new AuthStore(new MapStorageEngine(Buckets.ALL), new SimpleTokens(1, 1, false));
    private final List<Object> applied = new ArrayList<>();
    private final AuthApplier applier = new AuthApplier(
            (CommandStage) Proxy.newProxyInstance(
                    CommandStage.class.getClassLoader(),
                    new Class<?>[] {CommandStage.class},
                    (proxy, method, args) -> applied.add(args[0])),
            auth,
            new RequestRules(new Lessor(LeaseSettings.of(1), Metrics.NONE, 0)));

    private void enable() {
        List.of(
                        new AuthCommand.UserAdd(ROOT, Bytes.EMPTY, null, Bytes.EMPTY),
                        new AuthCommand.UserAdd(Bytes.utf8("guest"), Bytes.EMPTY, null, Bytes.EMPTY),
                        new AuthCommand.UserGrantRole(ROOT, ROOT),
                        new AuthCommand.Enable())
                .forEach(command -> command.applyTo(auth, new WriteBatch()));
    }

    private void apply(String user, Command<?> command) {
        CommandHeader header = new CommandHeader(1, user, auth.state().revision());
        applier.apply(command, new CommandContext(header, 1, new WriteBatch(), ResponseMemory.UNLIMITED));
    }

    @Test
    void checksNothingWhileAuthenticationIsDisabled() {
        RESTRICTED.forEach(command -> apply("", command));
        assertThat(applied).isEqualTo(RESTRICTED);
    }

    @Test
    void restrictsCommandsOnKeysUsersAndRoles() {
        enable();
        for (Command<?> command : RESTRICTED) {
            assertThatThrownBy(() -> apply("guest", command)).hasMessage(EtcdError.PERMISSION_DENIED.text());
            apply("root", command);
        }
        assertThat(applied).isEqualTo(RESTRICTED);
    }

    @Test
    void appliesTheCommandsThatMembersProposeWithoutAUser() {
        enable();
        List<Command<?>> commands = List.of(
                new Command.Compaction(new CompactionRequest(1, false)),
                new Command.LeaseGrant(new LeaseGrantRequest(60, 1)),
                new Command.LeaseCheckpoint(List.of()),
                new Command.Alarm(new AlarmRequest(AlarmAction.ACTIVATE, 1, AlarmType.NOSPACE)),
                new Command.Authenticate(ROOT, Bytes.EMPTY, KEY),
                new AuthCommand.Query(1013, Bytes.EMPTY),
                new Command.ClusterVersionSet("3.7.0"),
                new Command.ClusterMemberAttrSet(1, "one", List.of()),
                new Command.DowngradeInfoSet(true, "3.6.0"),
                new Command.Unknown(2000, Bytes.EMPTY));
        commands.forEach(command -> apply("", command));
        assertThat(applied).isEqualTo(commands);
    }
}
