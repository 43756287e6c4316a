/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.backup.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.server.autopilot.decision.BootstrapDecision;
import dev.quorate.server.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The seeds are at the site "home". Each state has its index as its time. */
class BackupChoiceTest {
    private static final BackupOwner HOME = at("home", "token");
    private static final KnownSnapshot FIRST = state(0xa, Ancestry.NONE, HOME, 10);

    private static BackupOwner at(String site, String token) {
        return BackupOwner.of(token, List.of("http://" + site + ":2380"));
    }

    private static KnownSnapshot state(long id, Ancestry ancestry, BackupOwner owner, long index) {
        return new KnownSnapshot(
                "backup-" + id,
                owner.sharesAddress(HOME.peerUrls()) ? Kind.BACKUP : Kind.FOREIGN,
                new BackupContent(index, new Position(1, index), false, Set.of(id), Set.of(id), Bytes.EMPTY),
                new BackupOrigin(new Timeline(new TimelineId(id), 1, ancestry), owner, index, true));
    }

    private static BackupChoice choose(String suffix, KnownSnapshot... files) {
        return BackupChoice.among(List.of(files), HOME, TimelineSelection.parse("/backups" + suffix));
    }

    private static String restored(String suffix, KnownSnapshot... files) {
        KnownSnapshot chosen = choose(suffix, files).snapshot();
        return chosen == null ? "none" : chosen.timelineId().toString();
    }

    @Test
    void waitsAfterAMoveAndPrintsBothSettings() {
        KnownSnapshot moved = state(0xb, FIRST.restoredAncestry(), at("away", "other"), 5);
        assertThat(choose("", FIRST, moved).choices())
                .contains("--initial-snapshot='/backups#timelines=b'", "--initial-snapshot='/backups#timelines=a,-b'");
        assertThat(restored("#timelines=b", FIRST, moved)).isEqualTo("b");
        assertThat(restored("#timelines=a,-b", FIRST, moved)).isEqualTo("a");
    }

    @Test
    void ignoresADrillThatTheClusterHasOutlived() {
        KnownSnapshot drill = state(0xb, FIRST.restoredAncestry(), at("away", "drill"), 99);
        assertThat(restored("", state(0xa, Ancestry.NONE, HOME, 11), drill)).isEqualTo("a");
    }

    @Test
    void waitsForALaterTimelineWithItsTokenUnlessThatBeganEmpty() {
        BackupOwner away = at("away", "token");
        KnownSnapshot neighbour = state(0xc, Ancestry.NONE, away, 20);
        assertThat(restored("", FIRST, state(0xb, Ancestry.RESTORED, away, 20))).isEqualTo("none");
        assertThat(restored("", FIRST, state(0xb, Ancestry.RESTORED, away, 9))).isEqualTo("a");
        assertThat(restored("", FIRST, neighbour)).isEqualTo("a");
        assertThat(restored("", FIRST, state(0xd, neighbour.restoredAncestry(), away, 30)))
                .isEqualTo("a");
    }

    @Test
    void aSettingThatIsLeftInPlaceHidesNoLaterTimeline() {
        KnownSnapshot moved = state(0xb, FIRST.restoredAncestry(), at("away", "token"), 20);
        KnownSnapshot back = state(0xc, moved.restoredAncestry(), HOME, 30);
        assertThat(restored("#timelines=b", FIRST, moved, back)).isEqualTo("c");
        assertThat(restored("#timelines=b", back)).isEqualTo("c");
        assertThat(restored(
                        "#timelines=a,-b", FIRST, moved, state(0xd, FIRST.restoredAncestry(), at("far", "token"), 40)))
                .isEqualTo("none");
        assertThat(choose("#timelines=f", FIRST).obstacle()).contains("no timeline f");
    }

    @Test
    void waitsForSegmentsWithoutARecordOnlyIfTheyAreLater() {
        assertThat(restored(
                        "",
                        FIRST,
                        state(0xb, Ancestry.NONE, BackupOwner.UNKNOWN, 9).at("archive", Kind.LOG)))
                .isEqualTo("a");
        assertThat(choose(
                                "",
                                FIRST,
                                state(0xb, Ancestry.NONE, BackupOwner.UNKNOWN, 11)
                                        .at("archive", Kind.LOG))
                        .choices())
                .contains("#timelines=a,-b'");
    }

    @Test
    void startsEmptyOnlyIfAllIsExcluded() {
        KnownSnapshot neighbour = state(0xc, Ancestry.NONE, at("away", "token"), 20);
        assertThat(choose("", neighbour).choices())
                .endsWith("To start empty, use --initial-snapshot='/backups#timelines=-c'");
        assertThat(choose("#timelines=-c", neighbour)).isEqualTo(new BackupChoice(-1, null, "", ""));
    }

    @Test
    void neverStartsEmptyIfATimelineIsChosen() {
        BootstrapDecision decision =
                BootstrapDecision.of(new TreeMap<>(), HOME, TimelineSelection.parse("/mistyped#timelines=a"));
        assertThat(decision.needsOperator()).isTrue();
        assertThat(decision.detail()).contains("has no timeline a");
        assertThat(decision.choices()).isEqualTo("To start empty, use --initial-snapshot='/mistyped'");
    }

    @Test
    void offersTheBackupLocationOfAMovedClusterBesideAnEmptyOne() {
        KnownSnapshot moved = state(0xb, Ancestry.NONE, at("away", "token"), 20).at("/own/backup-b", Kind.PROTECTED);
        assertThat(choose("", moved).choices())
                .startsWith("To restore timeline b ")
                .endsWith("To start empty, use --initial-snapshot='/backups#timelines=-b'");
    }

    @Test
    void offersTheBackupLocationBesideAFileThatWasLeftInPlace() {
        KnownSnapshot later = state(0xb, FIRST.restoredAncestry(), HOME, 20);
        assertThat(choose("", FIRST.at("before.db", Kind.NAMED), later.at("/own/backup-b", Kind.PROTECTED))
                        .choices())
                .startsWith("To restore timeline b ")
                .contains("set --initial-snapshot to the backup location", "#timelines=-b'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"%23timelines=a", "%23timelines%3Da", "\\#timelines=a", "# timelines = a"})
    void neverTakesTheTimelinesForAPartOfTheLocation(String suffix) {
        assertThat(TimelineSelection.parse("s3://b/p" + suffix))
                .isEqualTo(new TimelineSelection("s3://b/p", new TimelineId(10), Set.of()));
    }

    @Test
    void readsOrdinarySpellings() {
        assertThat(TimelineSelection.parse("s3://b/p?region=x#Timeline=00A, -b "))
                .isEqualTo(new TimelineSelection("s3://b/p?region=x", new TimelineId(10), Set.of(new TimelineId(11))));
        assertThat(TimelineSelection.parse("/backups/#1").location()).isEqualTo("/backups/#1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a,b", "a,-a", "-a,a", "a,", "0", "latest", "--a"})
    void rejectsMalformedTimelines(String ids) {
        assertThatThrownBy(() -> TimelineSelection.parse("/backups#timelines=" + ids))
                .hasMessageContaining("LOCATION#timelines=");
    }
}
