/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.log.shared.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.raft.spi.Entry;
import dev.quorate.raft.spi.SharedLog.Position;
import dev.quorate.raft.spi.SharedLog.Row;
import dev.quorate.raft.spi.SharedLogException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Pins the bytes of rows and snapshots. Users' databases contain them, so an expectation here never changes. */
class StoredBytesTest {
    private static final Batch.Progress PROGRESS = new Batch.Progress(4, 5, 6, 7);
    private static final String HEAD = "0809 0802 0803 0804 0805 0806 0807";
    private static final long STAMP = 1_577_836_800_001_000L; // one millisecond into 2020
    private static final Batch.Hello HELLO =
            new Batch.Hello("i", 0, true, new Replica.Limits(10, 11, 12), Bytes.utf8("m"));

    private static Bytes hex(String text) {
        return Bytes.wrap(HexFormat.of().parseHex(text.replace(" ", "")));
    }

    private static Row row(Bytes data) {
        return new Row(new Position(1, Bytes.utf8("l")), data);
    }

    @ParameterizedTest
    @EnumSource
    void storesEachTypeOfItemInBothFormats(Batch.Type type) {
        Batch.Item item = switch (type) {
            case COMMAND -> new Batch.Item(type, 8, Bytes.utf8("c"));
            case HELLO -> HELLO.item();
            case CLAIM -> new Batch.Item(type, 8, Bytes.EMPTY);
            case DROP -> Batch.Item.drop(13, 8);
            case WATCHES -> Batch.Item.watches(List.of(Bytes.EMPTY, Bytes.utf8("p")));
        };
        String stored = HEAD
                + switch (type) {
                    case COMMAND -> "0800 0808 120163";
                    case HELLO -> "0801 0800 1210 120169 0800 0801 080a 080b 080c 12016d";
                    case CLAIM -> "0802 0808 1200";
                    case DROP -> "0803 0808 1202 080d";
                    case WATCHES -> "0804 0800 1205 1200 120170";
                };
        Batch batch = new Batch(9, 2, 3, PROGRESS, List.of(item), 0);

        assertThat(batch.encode()).isEqualTo(hex("0802" + stored));
        assertThat(Batch.decode(row(hex("0801" + stored)))).isEqualTo(batch);
        assertThat(Batch.decode(row(hex("0802" + stored + "0000000000000102"))))
                .isEqualTo(new Batch(9, 2, 3, PROGRESS, List.of(item), 258));
    }

    @ParameterizedTest
    @EnumSource
    void storesEachCommandUnderItsField(LogCommand command) {
        String tag = switch (command) {
            case JOIN -> "cab204";
            case LEAVE -> "d2b204";
            case RAISE -> "dab204";
            case RENEW -> "e2b204";
            case EXPIRE -> "eab204";
            case ELAPSE -> "f2b204";
            case OUTAGE -> "fab204";
            case JUMP -> "82b304";
            case STALL -> "8ab304";
        };
        assertThat(command.entry(0, 300)).isEqualTo(hex("a20606 1204726f6f74" + tag + "05 0800 08ac02"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "0802", "0802" + HEAD, "0803" + HEAD, "0801" + HEAD + "0805 0800 1200"})
    void rejectsARowThatItDoesNotUnderstand(String stored) {
        assertThatThrownBy(() -> Batch.decode(row(hex(stored)))).isInstanceOf(SharedLogException.class);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void storesTheFoldInTheFormatOfItsLastRow(int format) {
        Fold fold = new Fold();
        List<Entry> entries = new ArrayList<>();
        fold.next(
                row(Bytes.EMPTY),
                new Batch(9, 0, 0, PROGRESS, List.of(HELLO.item()), format == 1 ? 0 : STAMP),
                entries,
                fenced -> {});
        Bytes stored = hex((format == 1 ? "0801 12016c 0803 0801" : "1209 08e887e98f8ce1e602 0801 12016c 0804 0803")
                + "0809 08a001 0800 080a 0801 120169 0809 0801 080c 0800 0804 0807");

        assertThat(fold.encode()).isEqualTo(stored);
        Fold restored = new Fold();
        restored.restore(stored);
        assertThat(restored.encode()).isEqualTo(stored);
        assertThat(new Manifest(3, 4, Bytes.utf8("d")).encode(restored.format()))
                .isEqualTo(hex("080" + format + "0803 0804 120164"));
    }
}
