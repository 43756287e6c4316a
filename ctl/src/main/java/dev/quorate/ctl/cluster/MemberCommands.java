/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.cluster;

import dev.quorate.api.inbound.Cluster;
import dev.quorate.api.model.Member;
import dev.quorate.api.model.MemberAddResponse;
import dev.quorate.api.model.MemberListResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.api.url.MemberUrl;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import dev.quorate.ctl.line.Arguments;
import dev.quorate.ctl.line.Command;
import dev.quorate.ctl.line.Flag;
import dev.quorate.ctl.print.Display.Format;
import dev.quorate.ctl.print.MemberReports;
import dev.quorate.ctl.session.Consistency;
import dev.quorate.ctl.session.Ids;
import dev.quorate.ctl.session.Session;
import dev.quorate.ctl.text.Quoted;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** {@code member}: lists and changes the members of a cluster. */
final class MemberCommands {
    private static final Flag PEER_URLS = Flag.string("peer-urls", "", "peer URLs of the member, separated by commas");

    private MemberCommands() {}

    static Command create() {
        return new Command("member <subcommand>", "Lists and changes the members of the cluster")
                .add(
                        new Command("add <name>", "Adds a member")
                                .flags(PEER_URLS, Flag.bool("learner", "add the member as a learner"))
                                .runs(MemberCommands::add),
                        new Command("remove <member id>", "Removes a member")
                                .runs((arguments, console) ->
                                        change(arguments, console, "removed from", Cluster::memberRemove)),
                        new Command("update <member id>", "Changes the peer URLs of a member")
                                .flags(PEER_URLS)
                                .runs(MemberCommands::update),
                        new Command("promote <member id>", "Promotes a learner to a voting member")
                                .runs((arguments, console) ->
                                        change(arguments, console, "promoted in", Cluster::memberPromote)),
                        new Command("list", "Lists the members")
                                .description(
                                        "Lists the members. The simple format has the columns ID, status, name, peer"
                                                + " addresses,\nclient addresses and whether the member is a learner.")
                                .flags(Consistency.FLAG)
                                .runs(MemberCommands::list));
    }

    private static void list(Arguments arguments, Console console) {
        boolean linearizable = !Consistency.isSerializable(arguments);
        Session session = Session.of(arguments, console);
        session.display()
                .show(MemberReports.list(session.timedClient().cluster(cluster -> cluster.memberList(linearizable))));
    }

    private static void add(Arguments arguments, Console console) {
        if (arguments.count() < 1) {
            throw ExitException.badArguments("member name not provided");
        }
        if (arguments.count() > 1) {
            StringBuilder problem = new StringBuilder("too many arguments");
            for (String each : arguments.textsFrom(0)) {
                if (each.toLowerCase(Locale.ROOT).startsWith("http")) {
                    problem.append(", did you mean --peer-urls=").append(each);
                }
            }
            throw ExitException.badArguments(problem.toString());
        }
        List<String> urls = peerUrls(arguments);
        Session session = Session.of(arguments, console);
        boolean learner = arguments.bool("learner");
        MemberAddResponse response = session.timedClient().cluster(cluster -> cluster.memberAdd(urls, learner));
        session.display().show(MemberReports.added(response));
        if (session.display().format() == Format.SIMPLE) {
            printSettings(arguments, response, console.out());
        }
    }

    /** Prints the settings with which the new member must be started. */
    private static void printSettings(Arguments arguments, MemberAddResponse response, Output out) {
        String name = arguments.text(0);
        List<String> cluster = new ArrayList<>();
        for (Member member : response.members()) {
            String shown = member.id() == response.member().id() ? name : member.name();
            member.peerUrls().forEach(url -> cluster.add(shown + "=" + url));
        }
        out.print("\n")
                .println("ETCD_NAME=" + Quoted.of(name))
                .println("ETCD_INITIAL_CLUSTER=" + Quoted.of(String.join(",", cluster)))
                .println("ETCD_INITIAL_ADVERTISE_PEER_URLS=" + Quoted.of(arguments.text(PEER_URLS.name())))
                .println("ETCD_INITIAL_CLUSTER_STATE=\"existing\"");
    }

    private static List<String> peerUrls(Arguments arguments) {
        String urls = arguments.text(PEER_URLS.name());
        if (urls.isEmpty()) {
            throw ExitException.badArguments("member peer urls not provided");
        }
        List<String> list = List.of(urls.split(",", -1));
        try {
            MemberUrl.list(list);
        } catch (IllegalArgumentException e) {
            throw new ExitException(ExitException.FAILED, FailureText.of(e));
        }
        return list;
    }

    private static long id(Arguments arguments) {
        if (arguments.count() != 1) {
            throw ExitException.badArguments("member ID is not provided");
        }
        return Ids.member(arguments.text(0));
    }

    private static void update(Arguments arguments, Console console) {
        id(arguments);
        List<String> urls = peerUrls(arguments);
        change(arguments, console, "updated in", (cluster, id) -> cluster.memberUpdate(id, urls));
    }

    private static void change(
            Arguments arguments,
            Console console,
            String change,
            BiFunction<Cluster, Long, CompletableFuture<MemberListResponse>> call) {
        long id = id(arguments);
        Session session = Session.of(arguments, console);
        MemberListResponse response = session.timedClient().cluster(cluster -> call.apply(cluster, id));
        session.display().show(MemberReports.changed(id, change, response));
    }
}
