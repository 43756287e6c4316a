/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import dev.quorate.api.waiting.Conditions;
import dev.quorate.tests.harness.Program;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the launcher with a fake {@code java} that records its arguments. */
@Timeout(120)
@Tag("slow")
@EnabledOnOs(OS.LINUX)
class LauncherTest {
    private static final Path LAUNCHER = Path.of("../dist/src/main/launch/quorated");
    private static final String CURRENT = "JAVA_VERSION=\"25.0.3\"\n";

    @TempDir
    Path work;

    @BeforeEach
    void install() throws IOException {
        Files.createDirectories(work.resolve("home/bin"));
        Files.copy(LAUNCHER, work.resolve("home/bin/quorated"));
        Files.createDirectories(work.resolve("home/lib"));
        Files.copy(Path.of("../dist/src/main/launch/find-java"), work.resolve("home/lib/find-java"));
        Files.copy(Path.of("../dist/src/main/launch/prepare-jvm"), work.resolve("home/lib/prepare-jvm"));
        Files.writeString(work.resolve("home/lib/class-path"), "a.jar b.jar\n");
    }

    private Path java(String name, String release, String script) throws IOException {
        Path program =
                Files.createDirectories(work.resolve(name).resolve("bin")).resolve("java");
        Files.writeString(program, "#!/bin/sh\n" + script + "\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
        if (!release.isEmpty()) {
            Files.writeString(work.resolve(name).resolve("release"), release);
        }
        return program;
    }

    private String start(String javaHome, String onPath) throws IOException, InterruptedException {
        return start("bin/quorated", javaHome, onPath);
    }

    private String start(String launcher, String javaHome, String onPath, String... words)
            throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(
                        "sh", work.resolve("home").resolve(launcher).toString(), "--name=a b")
                .redirectErrorStream(true);
        builder.command().addAll(List.of(words));
        builder.environment().put("JAVA_HOME", work.resolve(javaHome).toString());
        builder.environment()
                .merge("PATH", work.resolve(onPath).resolve("bin").toString(), (path, first) -> first + ":" + path);
        builder.environment().put("LANG", "C");
        builder.environment().put("LC_ALL", "POSIX");
        builder.environment().put("LANGUAGE", "zh_CN");
        Process process = Conditions.killedAfterLimit(builder.start());
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    @ParameterizedTest
    @ValueSource(strings = {"1.8.0_392", "17.0.9", "24"})
    void skipsAJavaThatIsTooOld(String version) throws IOException, InterruptedException {
        java("old", "IMPLEMENTOR=\"X\"\nJAVA_VERSION=\"" + version + "\"\n", "echo old");
        java("new", CURRENT, "echo new; for word; do echo \"<$word>\"; done; echo $LC_ALL");
        assertThat(start("old", "new").lines())
                .startsWith("new")
                .contains("<" + work.resolve("home/lib/a.jar") + ":" + work.resolve("home/lib/b.jar") + ">")
                .endsWith("<dev.quorate.dist.Main>", "<--name=a b>", "C.UTF-8");
        assertThat(start("new", "old")).startsWith("new");
    }

    @ParameterizedTest
    @CsvSource({
        "quorated, bin/quorated",
        "quorated, compat/etcd",
        "quoratectl, bin/quoratectl",
        "quoratectl, compat/etcdutl"
    })
    void rejectsAnOlderJavaWithOneLine(String source, String launcher) throws IOException, InterruptedException {
        Path program = work.resolve("home").resolve(launcher);
        Files.createDirectories(work.resolve("home/compat"));
        Files.write(program, Files.readAllBytes(LAUNCHER.resolveSibling(source)));
        Path old = java("new", "JAVA_VERSION=\"24.0.2\"\n", "echo old");
        replaceIn("find-java", "/usr/lib/jvm", "/no-jvm");

        assertThat(startAfter("PATH=/nothing; exec /bin/sh " + program))
                .isEqualTo(new Program(
                        1,
                        "",
                        program.getFileName() + ": no Java 25 or later was found (JAVA_HOME, PATH, /no-jvm); too old: "
                                + old + " (24.0.2); install one, or set JAVA_HOME\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"bin/quorated", "bin/quoratectl"})
    void keepsTheErrorsOfTheSystemInEnglish(String launcher) throws IOException, InterruptedException {
        Files.copy(Path.of("../dist/src/main/launch/quoratectl"), work.resolve("home/bin/quoratectl"));
        Files.writeString(work.resolve("home/lib/class-path-ctl"), "c.jar\n");
        java("some", CURRENT, "echo \"$LC_ALL ${LANGUAGE-unset}\"");

        assertThat(start(launcher, "some", "some").lines()).endsWith("C.UTF-8 unset");
    }

    @Test
    void asksAJavaWithoutAReleaseFileForItsVersion() throws IOException, InterruptedException {
        java("old", "", "echo 'openjdk version \"24.0.2\" 2025-07-15' >&2");
        java("new", "", "echo 'openjdk version \"25.0.3\" 2026-04-21' >&2");
        assertThat(start("old", "new")).startsWith("openjdk version \"25.0.3\"");
    }

    @Test
    void appendsAddedLibrariesToTheClassPath() throws IOException, InterruptedException {
        java("new", CURRENT, "for word; do echo \"<$word>\"; done");
        Path added = Files.createDirectories(work.resolve("home/lib/ext")).resolve("c.jar");
        Files.createFile(added);
        assertThat(start("new", "new")).contains("b.jar:" + added + ">");
    }

    @Test
    void startsTheCommandLineUnderTheNameOfTheFile() throws IOException, InterruptedException {
        Files.createDirectories(work.resolve("home/compat"));
        Files.copy(Path.of("../dist/src/main/launch/quoratectl"), work.resolve("home/compat/etcdutl"));
        Files.writeString(work.resolve("home/lib/class-path-ctl"), "c.jar\n");
        Path added = Files.createFile(
                Files.createDirectories(work.resolve("home/lib/ext")).resolve("engine.jar"));
        java("some", CURRENT, "for word; do echo \"<$word>\"; done; echo $LC_ALL");
        assertThat(start("compat/etcdutl", "some", "some").lines())
                .contains("<-Dquorate.program=etcdutl>", "<" + work.resolve("home/lib/c.jar") + ":" + added + ">")
                .endsWith("<dev.quorate.ctl.Main>", "<--name=a b>", "C.UTF-8");
    }

    @ParameterizedTest
    @CsvSource({"watch a, false", "lease keep-alive 1, false", "lock watch, true", "--user watch elect a b, true"})
    void handlesSignalsIfTheCommandHoldsSomething(String line, boolean handles)
            throws IOException, InterruptedException {
        Files.copy(Path.of("../dist/src/main/launch/quoratectl"), work.resolve("home/bin/quoratectl"));
        Files.writeString(work.resolve("home/lib/class-path-ctl"), "c.jar\n");
        java("some", CURRENT, "echo \"$@\"");

        assertThat(start("bin/quoratectl", "some", "some", line.split(" ")).contains("-Xrs"))
                .isNotEqualTo(handles);
    }

    @ParameterizedTest
    @CsvSource({
        "./quorated, true ./quoratectl",
        "./quorated 2> log, true ./quoratectl",
        "home/bin/quorated, true home/bin/quoratectl",
        "PATH=$PWD/home/bin:$PATH quorated, true quoratectl",
        "links/server, true WORK/home/bin/quoratectl",
        "home/bin/quorated 2> log, false",
        "home/compat/etcd, false"
    })
    void asksForFirstStepsOnATerminalWithTheMatchingCommandLine(String typed, String expected)
            throws IOException, InterruptedException {
        java("new", CURRENT, """
                [ -n "$QUORATE_FIRST_STEPS" ] || exec echo false
                for word; do case $word in -Dquorate.ctl=*) echo "true ${word#*=}" ;; esac; done""");
        String checkout = """
                cd "$1"
                cp "$2"/quorate{d,ctl} .
                mkdir -p links home/compat dist/target
                touch home/bin/quoratectl dist/target/assembled
                chmod +x home/bin/*
                cp home/bin/quorated home/compat/etcd
                ln -s ../home/bin/quorated links/server
                ln -s ../../home dist/target/quorate
                JAVA_HOME=$1/new SHELL=/bin/sh script -qec "$3" /dev/null
                """;
        String folder = work.toRealPath().toString();

        Program result = Program.run(List.of(
                "bash",
                "-ec",
                checkout,
                "bash",
                folder,
                Path.of("..").toAbsolutePath().toString(),
                typed));

        assertThat(result.out().strip()).as(result.err()).isEqualTo(expected.replace("WORK", folder));
    }

    /** Runs the launcher of the server after some commands of the shell. */
    private Program startAfter(String commands, String... words) throws IOException, InterruptedException {
        return Program.run(List.of(
                "bash",
                "-c",
                "export JAVA_HOME=$1/new; " + commands + "; exec /bin/sh \"$1/home/bin/quorated\" "
                        + String.join(" ", words),
                "bash",
                work.toString()));
    }

    /** Installs the real Java, which prints its settings instead of running the server. */
    private void installRealJava() throws IOException {
        java(
                "new",
                CURRENT,
                "for word; do shift; [ \"$word\" = -cp ] && word=-version; set -- \"$@\" \"$word\"; done; exec '"
                        + System.getProperty("java.home") + "/bin/java' -XX:+PrintCommandLineFlags \"$@\"");
    }

    @ParameterizedTest
    @CsvSource({
        "export JAVA_TOOL_OPTIONS='-XX:+UseG1GC -Xmx64m', +UseParallelGC, MaxHeapSize=67108864",
        "export JDK_JAVA_OPTIONS='-XX:+UseSerialGC -XX:MaxHeapSize=134217728', +UseParallelGC, MaxHeapSize=134217728",
        "export _JAVA_OPTIONS='-XX:+UseG1GC -Xmx65536K', +UseG1GC, MaxHeapSize=67108864",
        "export JAVA_TOOL_OPTIONS=-XX:+UseG1GC QUORATE_JAVA_OPTS='-XX:+UseSerialGC -Xmx1g', +UseSerialGC, NewSize=",
        "export QUORATE_JAVA_OPTS=-Xmx511m, +UseParallelGC, MaxHeapSize=",
        "export QUORATE_JAVA_OPTS='-Xmx4g -XX:+UseParallelGC', +UseParallelGC, InitialHeapSize=268435456",
        "export JAVA_TOOL_OPTIONS='-XX:+UseParallelGC -Xmx512m', +UseG1GC, InitialHeapSize=25165824",
        "export QUORATE_JAVA_OPTS='-Xmx1g -XX:+UseParallelGC -Xmn200m', +UseParallelGC, MaxNewSize=209715200",
        "export QUORATE_JAVA_OPTS='-Xmx1g -Xmn200m -XX:MinHeapFreeRatio=60', +UseG1GC, MinHeapFreeRatio=60",
        "export QUORATE_JAVA_OPTS='-Xmx1g -XX:MinHeapSize=128m', +UseG1GC, MinHeapSize=134217728",
        "export QUORATE_JAVA_OPTS='-Xmx1g -XX:-UseG1GC', +UseParallelGC, MaxHeapSize=",
        "ulimit -v 2000000, +UseParallelGC, MaxRAM=",
        "ulimit -v 2500000; export QUORATE_JAVA_OPTS=-Xmx512m, +UseG1GC, MaxHeapSize="
    })
    void startsTheJvmBesideOptionsAndLimitsOfTheUser(String commands, String collector, String size)
            throws IOException, InterruptedException {
        installRealJava();

        Program result = startAfter(commands);

        assertThat(result.exitCode()).as(result.toString()).isZero();
        assertThat(result.out() + result.err()).contains("-XX:" + collector, "-XX:" + size);
    }

    @ParameterizedTest
    @CsvSource({
        "600, '', 100",
        "2000, '', 512",
        "20000, '', 3600",
        "20000, -Xmx256m, 512",
        "20000, -Xmx4g, 1843",
        "20000, -Xmx16g, 1808"
    })
    void letsDirectMemoryGrowWithTheHeap(int machineMebibytes, String options, int directMebibytes)
            throws IOException, InterruptedException {
        java("new", CURRENT, "echo \"$@\"");
        Path script = work.resolve("home/lib/prepare-jvm");
        Files.writeString(script, Files.readString(script).replace("/proc/", work + "/"));
        Files.writeString(work.resolve("meminfo"), "MemTotal: " + machineMebibytes * 1024 + " kB\n");

        assertThat(startAfter("export QUORATE_JAVA_OPTS=" + options).out())
                .contains("-XX:MaxDirectMemorySize=" + directMebibytes + "m ");
    }

    @Test
    void sizesTheMemoryByTheLimitOfTheControlGroup() throws IOException, InterruptedException {
        java("new", CURRENT, "echo \"$@\"");
        replaceIn("prepare-jvm", "/proc/self/cgroup", work + "/cgroup");
        replaceIn("prepare-jvm", "/sys/fs/cgroup", work.toString());
        Files.writeString(work.resolve("cgroup"), "0::/\n");
        Files.writeString(work.resolve("memory.max"), (600 << 20) + "\n");

        assertThat(startAfter(":").out()).contains(" -Xmx180m ");
    }

    @ParameterizedTest
    @CsvSource({"'', true", "-XX:TieredStopAtLevel=1, false"})
    void limitsTheInliningOfC1OnlyIfC2Follows(String options, boolean limited)
            throws IOException, InterruptedException {
        installRealJava();

        Program result = startAfter("export QUORATE_JAVA_OPTS=" + options);

        assertThat(result.exitCode()).as(result.toString()).isZero();
        assertThat(result.err().contains("-XX:C1MaxInlineSize=")).isEqualTo(limited);
    }

    @Test
    void dropsTheCarriageReturnAfterOptions() throws IOException, InterruptedException {
        installRealJava();

        assertThat(startAfter("export QUORATE_JAVA_OPTS=$'-Xmx64m\\r'").err())
                .contains("-XX:MaxHeapSize=67108864", "-XX:+UseParallelGC");
    }

    @Test
    void prefersTheJavaOfTheInstallation() throws IOException, InterruptedException {
        java("home/runtime", CURRENT, "echo own");
        java("new", CURRENT, "echo other");

        assertThat(start("new", "new")).isEqualTo("own\n");
    }

    private void replaceIn(String script, String text, String replacement) throws IOException {
        Path file = work.resolve("home/lib").resolve(script);
        assertThat(file).content().contains(text);
        Files.writeString(file, Files.readString(file).replace(text, replacement));
    }

    /** Installs all that creates archives, and a Java that runs {@code dump} for that, on a machine with 4 GiB. */
    private void installArchiving(String dump) throws IOException {
        for (String script : List.of("bin/quorate-archive-classes", "lib/train")) {
            Path file = work.resolve("home").resolve(script);
            Files.copy(LAUNCHER.resolveSibling(file.getFileName()), file);
        }
        for (String program : List.of("quorated", "quorate-archive-classes")) {
            assertThat(work.resolve("home/bin").resolve(program).toFile().setExecutable(true))
                    .isTrue();
        }
        for (String file : List.of("home/lib/a.jar", "home/lib/b.jar", "dumps")) {
            Files.createFile(work.resolve(file));
        }
        standIn("nice", "export NICE=$2; shift 2; exec \"$@\""); // the real one would wait for the other tests
        Files.writeString(work.resolve("meminfo"), "MemTotal: 4194304 kB\n");
        replaceIn("prepare-jvm", "/proc/meminfo", work + "/meminfo");
        replaceIn("prepare-jvm", "/proc/self/cgroup", work + "/cgroup");
        java("new", CURRENT, """
                work='%s'
                echo "$*" >> "$work/calls"
                case $* in
                  *warmup.Training*) shift $(($# - 2)); QUORATE_JAVA_OPTS=$2 "$1" ;;
                  *AOTMode=record*) touch training ;;
                  *DumpLoadedClassList=loaded*) touch loaded ;;
                  *warmup.millis=0*) echo '"serving client traffic insecurely","address":"a:1"' ;;
                  *-Xshare:dump* | *AOTMode=create*) echo "$NICE" >> "$work/dumps"; echo noise; touch archive; %s ;;
                  *) for word; do case $word in *.jsa | *.aot) echo "$word" ;; esac; done ;;
                esac""".formatted(work, dump));
    }

    /** Lets the launcher wait for the creation, so that a test can check that none was started. */
    private void installArchivingInForeground(String dump) throws IOException {
        installArchiving(dump);
        replaceIn("prepare-jvm", "\"$program\" &\n", "\"$program\"\n");
    }

    /** Starts the server, and returns the option with its archive, or nothing. */
    private String archiveAfter(String commands) throws IOException, InterruptedException {
        Program result = startAfter("unset QUORATE_AUTO_ARCHIVE QUORATE_CACHE_DIR XDG_CACHE_HOME; "
                + "export HOME=$1 PATH=$1/tools:$PATH; cd $1; "
                + commands);
        assertThat(result).isEqualTo(new Program(0, result.out(), ""));
        return result.out().strip();
    }

    private List<String> dumps() throws IOException {
        return Files.readAllLines(work.resolve("dumps"));
    }

    private List<String> createdFiles() throws IOException {
        try (Stream<Path> files = Files.list(work.resolve("home/lib"))) {
            return files.map(file -> file.getFileName().toString())
                    .filter(name -> name.startsWith("quorated"))
                    .toList();
        }
    }

    @Test
    void createsOneArchiveInTheBackgroundWithoutThePipesOfTheCommand() throws IOException, InterruptedException {
        installArchiving("until [ -e \"$work/go\" ] || [ ! -d \"$work\" ]; do sleep 0.05; done");
        String fourStarts = "for i in 1 2 3 4; do sh home/bin/quorated 7>&1 63>&1 & done 2>&1 | cat";

        assertThat(archiveAfter(fourStarts)).isEmpty();
        Files.createFile(work.resolve("go"));
        Conditions.await(
                "the archive alone", () -> String.join(" ", createdFiles()).matches("quorated-25-\\d+\\.aot"));

        assertThat(archiveAfter(":")).startsWith("-XX:AOTCache=" + work + "/home/lib/quorated-25-");
        assertThat(dumps()).containsExactly("19");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "echo more >> home/lib/b.jar",
                "touch -t 200101010000 home/lib/a.jar",
                "echo 1 > home/lib/checksum",
                "mkdir home/lib/ext; touch home/lib/ext/c.jar",
                "mkdir new/lib; touch new/lib/modules",
                "mv home moved; ln -s moved home",
                "touch -t 200101010000 home/lib/*.aot; chmod g+w home/lib/*.aot"
            })
    void replacesAnArchiveAfterAChange(String change) throws IOException, InterruptedException {
        installArchivingInForeground(":");
        archiveAfter(":");
        assertThat(archiveAfter(":")).startsWith("-XX:AOTCache=");

        assertThat(archiveAfter(change)).isEmpty();

        assertThat(archiveAfter(":")).startsWith("-XX:AOTCache=");
        assertThat(dumps()).hasSize(2);
    }

    /** Listing the classes needs a temporary server, and so more memory. */
    @ParameterizedTest
    @CsvSource({
        ":, true",
        "echo MemTotal: 1500000 kB > meminfo, false",
        "echo MemTotal: 1500000 kB > meminfo; touch home/lib/quoratectl.classes, true"
    })
    void listsTheClassesOfTheCommandLineIfTheBuildHasLeftThatOut(String commands, boolean archived)
            throws IOException, InterruptedException {
        installArchivingInForeground(":");
        Files.copy(LAUNCHER.resolveSibling("quoratectl"), work.resolve("home/bin/quoratectl"));
        Files.writeString(work.resolve("home/lib/class-path-ctl"), "a.jar\n");
        String twoStarts =
                "; chmod +x home/bin/*; touch home/lib/ctl-commands; home/bin/quoratectl; exec home/bin/quoratectl";

        assertThat(archiveAfter(commands + twoStarts).matches("-XX:SharedArchiveFile=.*/quoratectl-25-\\d+\\.jsa"))
                .isEqualTo(archived);
    }

    @Test
    void discardsAnArchiveOfJarsThatWereRebuiltMeanwhile() throws IOException, InterruptedException {
        installArchivingInForeground("echo 1 > \"$work/home/lib/checksum\"");
        archiveAfter(":");
        assertThat(createdFiles()).singleElement().asString().contains(".tried-");

        assertThat(archiveAfter(":")).isEmpty();

        assertThat(archiveAfter(":")).startsWith("-XX:AOTCache=");
    }

    @Test
    void keepsThreeArchives() throws IOException, InterruptedException {
        installArchivingInForeground(":");
        archiveAfter("for i in 1 2 3 4; do touch -t 200${i}01010000 home/lib/quorated-25-$i.aot; done");

        assertThat(createdFiles())
                .filteredOn(name -> name.endsWith(".aot"))
                .hasSize(3)
                .contains("quorated-25-3.aot", "quorated-25-4.aot");
    }

    @Test
    void repeatsAFailedCreationOnlyOnAnotherDay() throws IOException, InterruptedException {
        installArchivingInForeground("exit 1");
        standIn("date", "cat " + work + "/day");

        for (String day : List.of("1", "1", "2", "2")) {
            assertThat(archiveAfter("echo " + day + " > day")).isEmpty();
        }

        assertThat(dumps()).hasSize(2);
        assertThat(createdFiles()).singleElement().asString().endsWith(".tried-2");
    }

    @Test
    void takesOverFromACreationThatWasKilled() throws IOException, InterruptedException {
        installArchivingInForeground(":");
        archiveAfter("mkdir home/lib/quorated.work");
        assertThat(dumps()).isEmpty();

        archiveAfter("touch -t 200101010000 home/lib/quorated.work");

        assertThat(createdFiles()).singleElement().asString().endsWith(".aot");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "export QUORATE_AUTO_ARCHIVE=false",
                "export QUORATE_JAVA_OPTS=-Xshare:off",
                "echo MemTotal: 1500000 kB > meminfo"
            })
    void createsNoArchive(String commands) throws IOException, InterruptedException {
        installArchivingInForeground(":");

        assertThat(archiveAfter(commands)).isEmpty();

        assertThat(createdFiles()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        ":, .cache/quorate",
        "export XDG_CACHE_HOME=$1/x, x/quorate",
        "export XDG_CACHE_HOME=$1/x QUORATE_CACHE_DIR=$1/q, q",
        "unset HOME, ''",
        "mkdir -p -m 777 open; export QUORATE_CACHE_DIR=$1/open, ''",
        "mkdir -p -m 770 open; export QUORATE_CACHE_DIR=$1/open/below, ''"
    })
    void usesAPrivateCacheWithoutWriteAccess(String commands, String folder) throws IOException, InterruptedException {
        installArchivingInForeground(":");
        replaceIn("prepare-jvm", "[ ! -w \"$folder\" ]", "true"); // permissions do not stop root
        archiveAfter(commands);

        assertThat(archiveAfter(commands).replaceAll(".*=|/quorated-.*", ""))
                .isEqualTo(folder.isEmpty() ? "" : work + "/" + folder);
        assertThat(dumps()).hasSize(folder.isEmpty() ? 0 : 1);
        assertThat(createdFiles()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xshare:off", "-XX:+AutoCreateSharedArchive", "-XX:AOTCacheOutput=own"})
    void omitsTheAotCacheIfTheJvmWouldRefuseIt(String options) throws IOException, InterruptedException {
        installArchivingInForeground(":");
        archiveAfter(":");

        assertThat(archiveAfter("export QUORATE_JAVA_OPTS=" + options)).isEmpty();
        assertThat(archiveAfter(":")).startsWith("-XX:AOTCache=");
    }

    /** Creates the cache with profiles, after some commands of the shell. */
    private void installProfiles(String commands) throws IOException, InterruptedException {
        installArchiving("echo cache > archive");
        assertThat(archiveAfter(commands + "; mkdir new/lib; touch new/lib/modules; cp /bin/true new/bin/keytool; "
                        + "home/bin/quorate-archive-classes --profiles"))
                .endsWith("/lib/profiles.aot");
    }

    private String lastCall() throws IOException {
        List<String> calls = Files.readAllLines(work.resolve("calls"));
        return calls.getLast();
    }

    @ParameterizedTest
    @CsvSource({
        "mv home moved; ln -s moved home, true",
        "mkdir home/lib/ext; touch home/lib/ext/c.jar, true",
        "export QUORATE_JAVA_OPTS=-Xmx64m, true",
        "export QUORATE_JAVA_OPTS=-Xmx32g, false",
        "export QUORATE_JAVA_OPTS=-XX:+UseZGC, false",
        "export QUORATE_JAVA_OPTS=-Xshare:off, false",
        "export JAVA_TOOL_OPTIONS=-javaagent:a.jar, false",
        "touch -t 200101010000 home/lib/b.jar, false",
        "echo more >> new/lib/modules, false",
        "echo 1 > home/lib/checksum, false",
        "cd home/lib; rm -f profiles.aot; umask 022; touch -r a.jar profiles.aot, false",
        "chmod g+w home/lib/profiles.aot, false",
        "rm -f home/lib/profiles.aot, false"
    })
    void setsTheOptionsForProfilesOnlyIfTheirCacheFits(String change, boolean fits)
            throws IOException, InterruptedException {
        installProfiles(":");

        archiveAfter("export QUORATE_AUTO_ARCHIVE=false; " + change);

        for (String option : List.of(
                "/profiles.aot",
                "Tier0InvokeNotifyFreqLog=8",
                "Tier2InvokeNotifyFreqLog",
                "Tier2BackedgeNotifyFreqLog",
                "C1MaxInlineSize=35")) {
            assertThat(lastCall().contains(option)).as(option).isEqualTo(fits);
        }
    }

    @Test
    void dropsProfilesIfAnAddedLibraryOfTheTrainingChanges() throws IOException, InterruptedException {
        installProfiles("mkdir home/lib/ext; touch home/lib/ext/c.jar");

        assertThat(archiveAfter("export QUORATE_AUTO_ARCHIVE=false; echo more >> home/lib/ext/c.jar"))
                .isEmpty();
    }

    @Test
    void neitherStoresNorLoadsMachineCode() throws IOException, InterruptedException {
        installProfiles(":");

        assertThat(Files.readAllLines(work.resolve("calls")))
                .filteredOn(call -> call.contains("dev.quorate.dist.Main"))
                .allMatch(call -> call.contains("-XX:-AOTAdapterCaching"))
                .satisfiesExactly(
                        call -> assertThat(call).contains("AOTMode=record").doesNotContain("-AOTRecordTraining"),
                        call -> assertThat(call).contains("AOTMode=create"),
                        call -> assertThat(call).contains("/profiles.aot"));
    }

    @Test
    void recordsNoProfilesUnasked() throws IOException, InterruptedException {
        installArchivingInForeground(":");
        archiveAfter(":");

        assertThat(archiveAfter(":")).contains("/quorated-25");
        assertThat(lastCall()).doesNotContain("Tier2");
    }

    /** A compiler thread without CPU time would delay each safepoint, and the JVM limits their number by the memory. */
    @Test
    void leavesThePriorityAndTheNumberOfCompilerThreadsToTheJvm() throws IOException, InterruptedException {
        installArchivingInForeground(":");
        archiveAfter(":"); // creates the archive
        archiveAfter("export QUORATE_AUTO_ARCHIVE=false QUORATE_JAVA_OPTS=");
        String usual = lastCall();

        archiveAfter("export QUORATE_AUTO_ARCHIVE=false QUORATE_JAVA_OPTS=-Dquorate.compiler.nice=false");

        assertThat(usual).doesNotContain("compiler.nice", "CompilerThread");
        assertThat(lastCall().replace(" -Dquorate.compiler.nice=false", "")).isEqualTo(usual);
    }

    private void standIn(String name, String script) throws IOException {
        Path program = Files.createDirectories(work.resolve("tools")).resolve(name);
        Files.writeString(program, "#!/bin/sh\n" + script + "\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();
    }

    @Test
    void startsWithTheProgramsOfMacOs() throws IOException, InterruptedException {
        java("new", CURRENT, "echo \"$LC_ALL <$LD_LIBRARY_PATH> $*\"");
        standIn("uname", "echo Darwin");
        standIn("sysctl", "[ \"$*\" = '-n hw.memsize' ] && echo 629145600");
        standIn("java", "touch " + work + "/dialog");
        standIn("java_home", "echo " + work + "/new");
        replaceIn("find-java", "/usr/bin/java", work + "/tools/java");
        replaceIn("find-java", "/usr/libexec/", work + "/tools/");
        replaceIn("find-java", "/proc/", "/no-proc/");
        replaceIn("prepare-jvm", "/proc/", "/no-proc/");

        Program result = startAfter("unset JAVA_HOME LD_LIBRARY_PATH; PATH=$1/tools:$PATH");

        assertThat(result.err()).isEmpty();
        assertThat(result.out()).startsWith("en_US.UTF-8 <> ").contains(" -Xmx180m ", " -Dquorate.rocksdb.library= ");
        assertThat(work.resolve("dialog")).doesNotExist();
    }

    @Test
    void usesTheUnpackedRocksDbWithTheBundledJavaEvenIfMuslIsInstalled() throws IOException, InterruptedException {
        Files.createFile(work.resolve("ld-musl-x86_64.so.1"));
        replaceIn("prepare-jvm", "/lib/ld-musl-", work + "/ld-musl-");
        java("own", CURRENT, "echo \"$*\"");
        assertThat(start("own", "own")).contains(" -Dquorate.rocksdb.library= ");

        java("home/runtime", CURRENT, "echo \"$*\"");
        assertThat(start("own", "own")).contains(" -Dquorate.rocksdb.library=" + work.resolve("home/lib/native") + " ");
    }

    @Test
    void startsWithoutProcAndWithoutPrograms() throws IOException, InterruptedException {
        installRealJava();
        Path script = work.resolve("home/lib/prepare-jvm");
        Files.writeString(script, Files.readString(script).replace("/proc/", "/no-proc/"));
        Files.writeString(work.resolve("home/VERSION"), "one\ntwo\n");

        assertThat(startAfter("PATH=/nothing").err())
                .contains("MaxRAMPercentage=40")
                .doesNotContain("no-proc");
        assertThat(startAfter("PATH=/nothing", "--version")).isEqualTo(new Program(0, "one\ntwo\n", ""));
    }

    @Test
    void replacesClosedDescriptorsAndADeletedDirectory() throws IOException, InterruptedException {
        java("new", CURRENT, "cat && echo out && echo err >&2 && [ -n \"$(pwd -P)\" ] && ! touch file && exit 7");

        assertThat(startAfter("mkdir gone; cd gone; rmdir ../gone; exec <&- >&- 2>&-")
                        .exitCode())
                .isEqualTo(7);
    }

    @Test
    void explainsALimitOfVirtualMemoryThatIsTooLow() throws IOException, InterruptedException {
        installRealJava();

        assertThat(startAfter("ulimit -v 500000"))
                .isEqualTo(new Program(
                        1,
                        "",
                        "quorated: the limit of virtual memory (ulimit -v) is 500000 KiB; Java needs 1310720\n"));
    }
}
