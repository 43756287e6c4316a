/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.print;

import dev.quorate.api.bytes.ProtoWriter;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.io.Output;
import org.apiguardian.api.API;

/** Writes reports in the format that the user has chosen. */
@API(status = API.Status.INTERNAL)
public final class Display {
    /** Output formats. */
    public enum Format {
        /** Lines for people and scripts. */
        SIMPLE,
        /** One line per field. */
        FIELDS,
        /** One line of JSON per response. */
        JSON,
        /** The encoded message. */
        PROTOBUF,
        /** A table with borders. */
        TABLE
    }

    private final Output out;
    private final Output err;
    private final Format format;
    private final boolean hex;

    private Display(Output out, Output err, Format format, boolean hex) {
        this.out = out;
        this.err = err;
        this.format = format;
        this.hex = hex;
    }

    /**
     * Creates a display.
     *
     * @param out standard output
     * @param err standard error
     * @param format name of the format
     * @param hex whether keys, values and ids are hexadecimal
     * @throws ExitException if the format is unknown
     */
    public static Display of(Output out, Output err, String format, boolean hex) {
        Format known = switch (format) {
            case "simple" -> Format.SIMPLE;
            case "fields" -> Format.FIELDS;
            case "json" -> Format.JSON;
            case "protobuf" -> Format.PROTOBUF;
            case "table" -> Format.TABLE;
            default -> throw new ExitException(ExitException.BAD_FEATURE, "unsupported output format");
        };
        return new Display(out, err, known, hex);
    }

    public Format format() {
        return format;
    }

    /**
     * Writes a report and flushes the output.
     *
     * @throws ExitException if the report does not have the format
     */
    public void show(Report report) {
        show(report, false);
    }

    /**
     * Writes a report and flushes the output.
     *
     * @param valuesOnly whether the simple format omits keys
     * @throws ExitException if the report does not have the format
     */
    public void show(Report report, boolean valuesOnly) {
        switch (format) {
            case SIMPLE -> report.simple(new Simple(out, err, hex, valuesOnly));
            case FIELDS -> report.fields(new Fields(out, hex));
            case JSON -> {
                report.json(new Json(out), hex);
                out.print("\n");
            }
            case PROTOBUF -> {
                ProtoWriter writer = new ProtoWriter();
                report.protobuf(writer);
                out.print(writer.toBytes());
            }
            case TABLE -> report.table().writeBoxed(out);
        }
        out.flush();
    }
}
