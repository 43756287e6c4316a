/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.problem.Problem;
import dev.quorate.api.problem.ProblemCode;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.Client;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.session.Session;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/** Reads the page {@code /problems} of a member. The details of a problem become part of its cause. */
@API(status = API.Status.INTERNAL)
public final class ProblemPage {
    private ProblemPage() {}

    /** Returns the problems of the leader. An advertised URL may lead to another member, so the ID is checked. */
    public static List<Problem> ofLeader(Session session, Console console) {
        List<String> urls = new ArrayList<>(session.settings().endpoints());
        long leader;
        try (Client client = session.client()) {
            leader = client.within(session.commandDeadline())
                    .maintenance(member -> member.status())
                    .leader();
            client.within(session.commandDeadline()).cluster(cluster -> cluster.memberList(false)).members().stream()
                    .filter(member -> member.id() == leader)
                    .forEach(member -> urls.addAll(member.clientUrls()));
        }
        String error = "no endpoint leads to it";
        for (String url : urls) {
            try (Client client = session.client(url)) {
                Client.await(client.services().channel()); // fails at once, whereas a call would be retried
                if (client.within(session.commandDeadline())
                                .maintenance(member -> member.status())
                                .header()
                                .memberId()
                        == leader) {
                    return parse(session.settings()
                            .channels()
                            .get(url, "/problems", "", console.resources()::add, chain -> {})
                            .body());
                }
            } catch (IOException | RuntimeException e) {
                error = FailureText.of(e);
            }
        }
        throw new ExitException(ExitException.FAILED, error);
    }

    /** Returns why the first endpoint that responds cannot use its database; empty if it names no such cause. */
    public static Optional<String> databaseFault(Session session) {
        try {
            return ProblemCode.databaseFault(parse(session.page("/problems", "")));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    static List<Problem> parse(String page) throws IOException {
        List<Problem> all = new ArrayList<>();
        Map<String, String> fields = new HashMap<>();
        try (JsonParser json = new JsonFactory().createParser(page)) {
            if (json.nextToken() != JsonToken.START_OBJECT
                    || !"problems".equals(json.nextFieldName())
                    || json.nextToken() != JsonToken.START_ARRAY) {
                throw new IOException("/problems is no list of problems");
            }
            while (json.nextToken() == JsonToken.START_OBJECT) {
                for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
                    json.nextToken();
                    fields.put(name, json.skipChildren().getText());
                }
                UnaryOperator<String> field = name -> fields.getOrDefault(name, "");
                String ended = field.apply("ended");
                String details = field.apply("details");
                all.add(new Problem(
                        field.apply("code"),
                        field.apply("subject"),
                        field.apply("cause") + (details.isEmpty() ? "" : ": " + details),
                        field.apply("remedy"),
                        Instant.parse(field.apply("since")),
                        ended.isEmpty() ? null : Instant.parse(ended)));
                fields.clear();
            }
        }
        return all;
    }
}
