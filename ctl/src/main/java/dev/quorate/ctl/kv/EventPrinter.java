/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.ctl.kv;

import dev.quorate.api.bytes.Bytes;
import dev.quorate.api.error.EtcdError;
import dev.quorate.api.error.EtcdException;
import dev.quorate.api.model.Event;
import dev.quorate.api.model.WatchResponse;
import dev.quorate.api.text.FailureText;
import dev.quorate.ctl.client.ErrorText;
import dev.quorate.ctl.client.Watcher;
import dev.quorate.ctl.io.ChildProcess;
import dev.quorate.ctl.io.Console;
import dev.quorate.ctl.io.ExitException;
import dev.quorate.ctl.print.Display;
import dev.quorate.ctl.print.KvReports;
import dev.quorate.ctl.text.Quoted;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Prints the events of a watch and runs a program for each.
 *
 * @param console streams
 * @param display output of the events
 * @param program program and arguments; may be empty
 */
record EventPrinter(Console console, Display display, List<Bytes> program) {
    /** Prints until the server ends the watch. */
    void print(Watcher watcher) {
        boolean running = true;
        while (running) {
            WatchResponse response;
            try {
                response = watcher.next();
            } catch (EtcdException e) {
                if (Thread.currentThread().isInterrupted()) { // otherwise the command has ended and closed the client
                    console.err()
                            .println("watch was canceled (" + ErrorText.of(e) + ")")
                            .flush();
                }
                return;
            }
            if (response.canceled()) {
                console.err()
                        .println("watch was canceled (" + reason(response) + ")")
                        .flush();
                running = false;
            } else if (response.events().isEmpty()) {
                console.out().println("progress notify: " + response.header().revision());
            }
            display.show(KvReports.of(response));
            response.events().forEach(event -> runProgram(response, event));
        }
    }

    private static String reason(WatchResponse response) {
        if (response.compactRevision() != 0) {
            return EtcdError.COMPACTED.text();
        }
        String reason = response.cancelReason();
        if (reason.isEmpty()) {
            return EtcdError.FUTURE_REV.text();
        }
        return reason.startsWith("etcdserver: ") ? reason : "rpc error: code = FailedPrecondition desc = " + reason;
    }

    private void runProgram(WatchResponse response, Event event) {
        if (program.isEmpty()) {
            return;
        }
        Map<String, Bytes> variables = Map.of(
                "ETCD_WATCH_REVISION",
                        Bytes.utf8(Long.toString(response.header().revision())),
                "ETCD_WATCH_EVENT_TYPE", Bytes.utf8(Quoted.of(event.type().name())),
                "ETCD_WATCH_KEY", Bytes.utf8(Quoted.of(event.kv().key())),
                "ETCD_WATCH_VALUE", Bytes.utf8(Quoted.of(event.kv().value())));
        String problem;
        try {
            int code = ChildProcess.await(ChildProcess.start(program, variables));
            problem = code == 0 ? "" : "exit status " + code;
        } catch (IOException e) {
            problem = FailureText.of(e);
        }
        if (!problem.isEmpty()) {
            String words = program.stream().map(Quoted::of).collect(Collectors.joining(" ", "[", "]"));
            console.err()
                    .println("command " + words + " error (" + problem + ")")
                    .flush();
            throw new ExitException(ExitException.FAILED, "");
        }
    }
}
