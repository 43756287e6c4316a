/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.migrate.member;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import dev.quorate.api.bytes.Bytes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Description of a member in the log and in the store. Each place has only some of the fields.
 *
 * @param peerUrls URLs for other members
 * @param learner whether the member is a learner
 * @param promote whether a configuration change promotes it to a voter
 */
record MemberJson(String name, List<String> peerUrls, List<String> clientUrls, boolean learner, boolean promote) {
    static MemberJson parse(Bytes json) {
        String name = "";
        List<String> peerUrls = List.of();
        List<String> clientUrls = List.of();
        boolean learner = false;
        boolean promote = false;
        try (JsonParser parser = StoreJson.JSON.createParser(json.sharedArray(), json.sharedOffset(), json.length())) {
            if (parser.nextToken() != JsonToken.START_OBJECT) {
                throw new IllegalArgumentException("the description of a member is not a JSON object");
            }
            while (parser.nextToken() == JsonToken.FIELD_NAME) {
                String field = parser.currentName();
                JsonToken value = parser.nextToken();
                switch (field) {
                    case "name" -> name = parser.getText();
                    case "peerURLs" -> peerUrls = texts(parser, value);
                    case "clientURLs" -> clientUrls = texts(parser, value);
                    case "isLearner" -> learner = value == JsonToken.VALUE_TRUE;
                    case "isPromote" -> promote = value == JsonToken.VALUE_TRUE;
                    default -> parser.skipChildren();
                }
            }
        } catch (IOException e) {
            throw new IllegalArgumentException("invalid description of a member: " + e.getMessage(), e);
        }
        return new MemberJson(name, peerUrls, clientUrls, learner, promote);
    }

    private static List<String> texts(JsonParser parser, JsonToken value) throws IOException {
        List<String> texts = new ArrayList<>();
        if (value == JsonToken.START_ARRAY) {
            while (parser.nextToken() != JsonToken.END_ARRAY) {
                texts.add(parser.getText());
            }
        }
        return texts;
    }
}
