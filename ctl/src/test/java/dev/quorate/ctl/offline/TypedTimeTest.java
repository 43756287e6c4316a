/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.offline;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.ctl.io.ExitException;
import java.time.Instant;
import java.time.ZoneId;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TypedTimeTest {
    private static final ZoneId BERLIN = ZoneId.of("Europe/Berlin");
    private static final Instant NOW = Instant.parse("2026-05-01T22:30:00Z");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        2026-05-01T14:05:30Z                 | 2026-05-01T14:05:30Z
        2026-05-01t14:05:30.25z              | 2026-05-01T14:05:30.250Z
        2026-05-01T14:05:30,123456789-03:30  | 2026-05-01T14:05:30.123456789-03:30
        2026-05-01 14:05 UTC                 | 2026-05-01T14:05Z
        2026-05-01 14:05:30 +0200            | 2026-05-01T14:05:30+02:00
        2026-05-01 14:05:30 +0000 UTC        | 2026-05-01T14:05:30Z
        2026-05-01 14:05+02                  | 2026-05-01T14:05+02:00
        2026-05-01 14:05                     | 2026-05-01T14:05+02:00
        2026-01-01 9:05                      | 2026-01-01T09:05+01:00
        0:15                                 | 2026-05-02T00:15+02:00
        14:05Z                               | 2026-05-01T14:05Z
        """)
    void readsATime(String text, String moment) {
        assertThat(TypedTime.parse(text, BERLIN, NOW)).hasToString(moment);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        ''                     | must be like
        2026-05-01             | must be like
        1777644300             | must be like
        2026-05-01 2:05 PM     | must be like
        2026-05-01 14:05 CEST  | must be like
        2026-02-30 14:05       | FEBRUARY 30
        2026-05-01 25:05       | HourOfDay
        2026-05-01 14:05+99    | must be like
        2026-03-29 02:30       | skip or repeat
        2025-10-26 02:30       | skip or repeat
        14:05                  | 2026-05-02T14:05+02:00, which is in the future
        """)
    void refusesWhatIsNotOnePastMoment(String text, String error) {
        assertThatThrownBy(() -> TypedTime.parse(text, BERLIN, NOW))
                .isInstanceOf(ExitException.class)
                .hasMessageContaining(error);
    }
}
