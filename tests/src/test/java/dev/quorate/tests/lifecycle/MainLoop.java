/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import dev.quorate.dist.Main;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Entry point of a child process that calls {@code Main.run} once for each command line on its standard input. */
final class MainLoop {
    private MainLoop() {}

    /** Runs until the standard input is closed. The argument names the file that receives each exit code. */
    public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
        Method run = Main.class.getDeclaredMethod("run", List.class, Map.class, PrintStream.class, PrintStream.class);
        run.setAccessible(true);
        Path exitCode = Path.of(arguments[0]);
        Path partial = Path.of(arguments[0] + ".tmp");
        DataInputStream in = new DataInputStream(System.in);
        while (in.read() >= 0) {
            List<String> words = new ArrayList<>();
            for (int left = in.readInt(); left > 0; left--) {
                words.add(in.readUTF());
            }
            Map<String, String> environment = new HashMap<>(System.getenv());
            for (int left = in.readInt(); left > 0; left--) {
                environment.put(in.readUTF(), in.readUTF());
            }
            int code = (int) run.invoke(null, words, environment, System.out, System.err);
            System.out.flush();
            System.err.flush();
            Files.move(Files.writeString(partial, Integer.toString(code)), exitCode, StandardCopyOption.ATOMIC_MOVE);
        }
        Runtime.getRuntime().halt(0);
    }

    /** Sends a command line and its additional environment variables to the standard input of the child process. */
    static void send(OutputStream child, List<String> words, Map<String, String> variables) throws IOException {
        DataOutputStream out = new DataOutputStream(child);
        out.write(0); // distinguishes a command line from the end of the input
        out.writeInt(words.size());
        for (String word : words) {
            out.writeUTF(word);
        }
        out.writeInt(variables.size());
        for (Map.Entry<String, String> variable : variables.entrySet()) {
            out.writeUTF(variable.getKey());
            out.writeUTF(variable.getValue());
        }
        out.flush();
    }
}
