/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.soak;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.gson.JsonParser;
import dev.quorate.tests.soak.CalmChecks.GapWarning;
import java.util.List;
import org.junit.jupiter.api.Test;

class CalmChecksTest {
    /** Retention is deleting the first span. The entries after 200 and after 400 are missing. */
    private static final String LISTING = """
            {"spans":[
              {"firstIndex":10,"lastIndex":10,"lastTime":"2026-05-01T06:00:10Z","segments":0},
              {"firstIndex":100,"lastIndex":200,"lastTime":"2026-05-01T06:00:20Z","segments":3},
              {"firstIndex":300,"lastIndex":400,"lastTime":"2026-05-01T06:00:40Z","segments":3},
              {"firstIndex":500,"lastIndex":550,"lastTime":"2026-05-01T06:00:55Z","segments":1}]}
            """;

    private static final String RESTORE_ERROR = "Error: the log archive in s3://backups/soak lacks the entry 201. The"
            + " last state before that has the revision 150, of 2026-05-01T06:00:20.112Z. \"quoratectl backup fetch\"";

    private static GapWarning warning(long index, int second) {
        return GapWarning.parse("{\"ts\":\"2026-05-01T06:00:" + second + ".000000Z\",\"index\":" + index + "}");
    }

    private static void check(GapWarning... warnings) {
        CalmChecks.requireWarningForEachGap(JsonParser.parseString(LISTING).getAsJsonObject(), List.of(warnings));
    }

    @Test
    void acceptsGapsThatEachHaveAWarning() {
        assertThatCode(() -> check(warning(201, 29), warning(401, 49))).doesNotThrowAnyException();
    }

    @Test
    void acceptsAGapThatALateUploadHasShortened() {
        assertThatCode(() -> check(warning(190, 29), warning(401, 49))).doesNotThrowAnyException();
    }

    @Test
    void aWarningWithoutAGapExcusesNoLaterGap() {
        assertThatThrownBy(() -> check(warning(201, 29), warning(350, 35)))
                .hasMessageContaining("silent gap: it has one between {\"firstIndex\":300");
    }

    @Test
    void twoWarningsForOneGapExcuseNoEarlierGap() {
        assertThatThrownBy(() -> check(warning(401, 45), warning(450, 49)))
                .hasMessageContaining("silent gap: it has one between {\"firstIndex\":100");
    }

    @Test
    void aWarningExplainsARestoreThatFailsAtItsEntry() {
        assertThat(warning(201, 19).explains(RESTORE_ERROR)).isTrue();
    }

    @Test
    void aWarningExplainsARestoreThatALateUploadHasTakenFurther() {
        assertThat(warning(190, 29).explains(RESTORE_ERROR)).isTrue();
    }

    @Test
    void aWarningExplainsNoOtherFailureOfARestore() {
        assertThat(warning(190, 19).explains(RESTORE_ERROR)).isFalse();
        assertThat(warning(401, 49).explains(RESTORE_ERROR)).isFalse();
        assertThat(warning(201, 29).explains("Error: the bucket does not exist"))
                .isFalse();
    }
}
