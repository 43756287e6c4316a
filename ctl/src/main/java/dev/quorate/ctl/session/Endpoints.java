/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.session;

import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.Deadline;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Flag;
import java.util.ArrayList;
import java.util.List;
import org.apiguardian.api.API;

/** The flag {@code --cluster}, which selects the endpoints of all members. */
@API(status = API.Status.INTERNAL)
public final class Endpoints {
    /** The flag. */
    public static final Flag FLAG = Flag.bool("cluster", "use the client URLs of all members as endpoints");

    private Endpoints() {}

    /**
     * Returns the endpoints that a command addresses one by one.
     *
     * @param arguments flags of the command
     * @return the endpoints of the user, or those of all members
     */
    public static List<String> of(Session session, Arguments arguments, Console console) {
        if (!arguments.bool(FLAG.name())) {
            return session.endpoints();
        }
        return startedMembers(session, session.commandDeadline(), console).members().stream()
                .flatMap(member -> member.clientUrls().stream())
                .toList();
    }

    /** Returns the members that have a client URL, and warns of the others. */
    public static MemberListResponse startedMembers(Session session, Deadline deadline, Console console) {
        List<Member> started = new ArrayList<>();
        try (Client client = session.client().within(deadline)) {
            MemberListResponse list = client.cluster(cluster -> cluster.memberList(true));
            for (Member member : list.members()) {
                if (member.clientUrls().isEmpty()) {
                    console.err()
                            .println("warning: skipping the member " + Long.toHexString(member.id())
                                    + ", which has not started yet or serves no clients; run \"quoratectl doctor\"")
                            .flush();
                } else {
                    started.add(member);
                }
            }
            return new MemberListResponse(list.header(), started);
        } catch (EtcdException e) {
            throw new ExitException(
                    ExitException.FAILED,
                    "failed to fetch endpoints from etcd cluster member list: " + ErrorText.of(e));
        }
    }
}
