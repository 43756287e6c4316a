/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.feature.backup.state;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.model.Member;
import dev.quorate.server.feature.autopilot.decision.BootstrapDecision;
import dev.quorate.server.feature.autopilot.state.Instance;
import dev.quorate.server.feature.autopilot.state.Instance.Stage;
import dev.quorate.server.feature.autopilot.state.Obstacle;
import dev.quorate.server.feature.autopilot.state.Repair;
import dev.quorate.server.feature.autopilot.state.Report;
import dev.quorate.server.feature.backup.state.KnownSnapshot.Kind;
import dev.quorate.server.timeline.Ancestry;
import dev.quorate.server.timeline.Lineage;
import dev.quorate.server.timeline.Position;
import dev.quorate.server.timeline.Timeline;
import dev.quorate.server.timeline.TimelineId;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The seeds are at the site "home", and their first backup is of timeline "a". */
class BackupChoiceTest {
    private static final BackupOwner HOME = at("home", "token");
    private static final long FIRST_INDEX = 10;
    private static final KnownSnapshot FIRST = state("a", Ancestry.NONE, HOME, FIRST_INDEX);

    private static BackupOwner at(String site, String token) {
        return BackupOwner.of(token, List.of("http://" + site + ":2380"));
    }

    /** Returns a backup of a timeline. Its log index is also its revision and its time, so a higher one is later. */
    private static KnownSnapshot state(String timeline, Ancestry ancestry, BackupOwner owner, long index) {
        long id = Long.parseLong(timeline, 16);
        long term = 1;
        long serial = 1;
        Set<Long> members = Set.of(id);
        return new KnownSnapshot(
                "backup-" + id,
                owner.sharesAddress(HOME.peerUrls()) ? Kind.BACKUP : Kind.FOREIGN,
                new BackupContent(
                        index, new Position(term, index), /* corrupt= */ false, members, members, Bytes.EMPTY),
                new BackupOrigin(
                        new Timeline(new TimelineId(id), serial, ancestry), owner, index, /* scheduled= */ true));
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
        KnownSnapshot moved = state("b", FIRST.restoredAncestry(), at("away", "other"), FIRST_INDEX - 5);
        assertThat(choose("", FIRST, moved).choices())
                .contains("--initial-snapshot='/backups#timelines=b'", "--initial-snapshot='/backups#timelines=a,-b'");
        assertThat(restored("#timelines=b", FIRST, moved)).isEqualTo("b");
        assertThat(restored("#timelines=a,-b", FIRST, moved)).isEqualTo("a");
    }

    @Test
    void ignoresADrillThatTheClusterHasOutlived() {
        KnownSnapshot drill = state("b", FIRST.restoredAncestry(), at("away", "drill"), FIRST_INDEX + 89);
        assertThat(restored("", state("a", Ancestry.NONE, HOME, FIRST_INDEX + 1), drill))
                .isEqualTo("a");
    }

    @Test
    void waitsForALaterTimelineWithItsTokenUnlessThatBeganEmpty() {
        BackupOwner away = at("away", "token");
        KnownSnapshot neighbour = state("c", Ancestry.NONE, away, FIRST_INDEX + 10);
        assertThat(restored("", FIRST, state("b", Ancestry.RESTORED, away, FIRST_INDEX + 10)))
                .isEqualTo("none");
        assertThat(restored("", FIRST, state("b", Ancestry.RESTORED, away, FIRST_INDEX - 1)))
                .isEqualTo("a");
        assertThat(restored("", FIRST, neighbour)).isEqualTo("a");
        assertThat(restored("", FIRST, state("d", neighbour.restoredAncestry(), away, FIRST_INDEX + 20)))
                .isEqualTo("a");
    }

    @Test
    void aSettingThatIsLeftInPlaceHidesNoLaterTimeline() {
        KnownSnapshot moved = state("b", FIRST.restoredAncestry(), at("away", "token"), FIRST_INDEX + 10);
        KnownSnapshot back = state("c", moved.restoredAncestry(), HOME, FIRST_INDEX + 20);
        assertThat(restored("#timelines=b", FIRST, moved, back)).isEqualTo("c");
        assertThat(restored("#timelines=b", back)).isEqualTo("c");
        assertThat(restored(
                        "#timelines=a,-b",
                        FIRST,
                        moved,
                        state("d", FIRST.restoredAncestry(), at("far", "token"), FIRST_INDEX + 30)))
                .isEqualTo("none");
        assertThat(choose("#timelines=f", FIRST).obstacle()).contains("no timeline f");
    }

    @Test
    void waitsForSegmentsWithoutARecordOnlyIfTheyAreLater() {
        assertThat(restored(
                        "",
                        FIRST,
                        state("b", Ancestry.NONE, BackupOwner.UNKNOWN, FIRST_INDEX - 1)
                                .at("archive", Kind.LOG)))
                .isEqualTo("a");
        assertThat(choose(
                                "",
                                FIRST,
                                state("b", Ancestry.NONE, BackupOwner.UNKNOWN, FIRST_INDEX + 1)
                                        .at("archive", Kind.LOG))
                        .choices())
                .contains("#timelines=a,-b'");
    }

    @Test
    void startsEmptyOnlyIfAllIsExcluded() {
        KnownSnapshot neighbour = state("c", Ancestry.NONE, at("away", "token"), FIRST_INDEX + 10);
        assertThat(choose("", neighbour).choices())
                .endsWith("To start empty, use --initial-snapshot='/backups#timelines=-c'");
        assertThat(choose("#timelines=-c", neighbour)).isEqualTo(new BackupChoice(/* index= */ -1, null, "", ""));
    }

    @Test
    void theSeedsWaitOnlyIfTheLatestStateOfAllIsSuspect() {
        KnownSnapshot suspect = FIRST.asOutvoted();
        assertThat(decide(suspect).needsOperator()).isTrue();
        assertThat(decide(suspect).detail()).contains("may have wrong data");
        assertThat(decide(suspect.asReplayed()).snapshot()).isEqualTo(FIRST);
        KnownSnapshot later = state("a", Ancestry.NONE, HOME, FIRST_INDEX + 1);
        assertThat(decide(suspect, later).snapshot()).isEqualTo(later);
    }

    private static BootstrapDecision decide(KnownSnapshot... files) {
        Obstacle found = new Obstacle(Obstacle.Kind.SNAPSHOTS, "has backups", List.of(files));
        Report seed = new Report(
                new Instance(
                        new Member(1, "a", List.of("http://a:2380"), List.of(), true),
                        Stage.EMPTY,
                        Lineage.of(0),
                        List.of(),
                        false,
                        "",
                        false,
                        Repair.NONE),
                new Report.Status(false, false, false),
                "",
                "",
                false,
                found);
        return BootstrapDecision.of(new TreeMap<>(Map.of("m1", seed)), HOME, TimelineSelection.parse("/backups"));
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
        KnownSnapshot moved =
                state("b", Ancestry.NONE, at("away", "token"), FIRST_INDEX + 10).at("/own/backup-b", Kind.PROTECTED);
        assertThat(choose("", moved).choices())
                .startsWith("To restore timeline b ")
                .endsWith("To start empty, use --initial-snapshot='/backups#timelines=-b'");
    }

    @Test
    void offersTheBackupLocationBesideAFileThatWasLeftInPlace() {
        KnownSnapshot later = state("b", FIRST.restoredAncestry(), HOME, FIRST_INDEX + 10);
        assertThat(choose("", FIRST.at("before.db", Kind.NAMED), later.at("/own/backup-b", Kind.PROTECTED))
                        .choices())
                .startsWith("To restore timeline b ")
                .contains("set --initial-snapshot to the backup location", "#timelines=-b'");
    }

    @ParameterizedTest
    @ValueSource(strings = {"%23timelines=a", "%23timelines%3Da", "\\#timelines=a", "# timelines = a"})
    void neverTakesTheTimelinesForAPartOfTheLocation(String suffix) {
        assertThat(TimelineSelection.parse("s3://b/p" + suffix))
                .isEqualTo(new TimelineSelection("s3://b/p", new TimelineId(0xa), Set.of()));
    }

    @Test
    void readsOrdinarySpellings() {
        assertThat(TimelineSelection.parse("s3://b/p?region=x#Timeline=00A, -b "))
                .isEqualTo(
                        new TimelineSelection("s3://b/p?region=x", new TimelineId(0xa), Set.of(new TimelineId(0xb))));
        assertThat(TimelineSelection.parse("/backups/#1").location()).isEqualTo("/backups/#1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "a,b", "a,-a", "-a,a", "a,", "0", "latest", "--a"})
    void rejectsMalformedTimelines(String ids) {
        assertThatThrownBy(() -> TimelineSelection.parse("/backups#timelines=" + ids))
                .hasMessageContaining("LOCATION#timelines=");
    }
}
