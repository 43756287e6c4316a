/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.doctor;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.problem.Problem;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apiguardian.api.API;

/** Reads the page {@code /problems} of a member. The details of a problem become part of its cause. */
@API(status = API.Status.INTERNAL)
public final class ProblemPage {
    private ProblemPage() {}

    public static List<Problem> parse(String page) throws IOException {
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
