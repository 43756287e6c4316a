/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.quorate.Quorate;
import java.nio.file.Path;
import java.time.Duration;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.aot.AbstractAotProcessor;
import org.springframework.core.SpringProperties;

/** When an import opens its store, and how an application starts despite a bad key. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class ConfigStartupTest {
    private static final String SHOP = "--spring.config.import=quorate:shop";
    private static final Pattern REMEDY = Pattern.compile("\"(--quorate\\.skip-keys=[^\"]+)\"");

    @TempDir
    Path folder;

    @ImportAutoConfiguration(QuorateAutoConfiguration.class)
    static final class Plain {}

    private String url() {
        return "file:" + folder.resolve("data");
    }

    private void store(String... pairs) {
        try (Quorate store =
                Quorate.builder(url()).timeLimit(Duration.ofMinutes(5)).open()) {
            for (int i = 0; i < pairs.length; i += 2) {
                store.put(pairs[i], pairs[i + 1]);
            }
        }
    }

    private SpringApplicationBuilder application() {
        return new SpringApplicationBuilder(Plain.class)
                .properties("spring.main.banner-mode=off", "quorate.time-limit=5m", "quorate.url=" + url());
    }

    @ParameterizedTest
    @ValueSource(strings = {"2.7.18", "3.5.16"})
    void rejectsAnOlderSpringBoot(String version, CapturedOutput output) {
        SpringApplication application = application().build();
        application.addListeners(new ConfigStartup(version));

        assertThat(catchThrowable(() -> application.run().close())).isInstanceOf(QuorateSettingsException.class);
        assertThat(output.getAll()).contains("needs Spring Boot 4, but this application runs on " + version);
    }

    /** Starts the application, which must fail, and returns the argument that its output recommends. */
    private String remedy(CapturedOutput output, String... arguments) {
        int before = output.getOut().length();
        assertThat(catchThrowable(() -> application().run(arguments).close())).isNotNull();
        return REMEDY.matcher(output.getOut().substring(before))
                .results()
                .findFirst()
                .orElseThrow()
                .group(1);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "shop/a.yml | a: [",
                "shop,default/my file.yml | a: [",
                "shop/logging.level.com.example | warning",
                "shop/spring.main.lazy-initialization | perhaps",
                "shop/quorate.ttl | 7"
            })
    void startsWithTheArgumentThatAFailureNames(String key, String value, CapturedOutput output) {
        store("shop/size", "2", key, value);
        try (ConfigurableApplicationContext context = application().run(SHOP, remedy(output, SHOP))) {
            assertThat(context.getEnvironment().getProperty("size")).isEqualTo("2");
            assertThat(output.getOut()).contains("starts without the key " + key);
            context.getBean(Quorate.class).delete(key);
        }
        application().run(SHOP).close();
    }

    @Test
    void skipsOneBadKeyAfterAnotherAndAppliesTheirNewValues(CapturedOutput output) throws InterruptedException {
        store("shop/a.yml", "a: [", "shop/b.yml", "b: [");
        String both = remedy(output, SHOP, remedy(output, SHOP));
        try (ConfigurableApplicationContext context = application().run(SHOP, both)) {
            context.getBean(Quorate.class).put("shop/a.yml", "a: 1");
            Conditions.await(() -> "1".equals(context.getEnvironment().getProperty("a")));
        }
        try (ConfigurableApplicationContext context = application().run(SHOP, "--quorate.skip-keys=*")) {
            assertThat(context.getEnvironment().getProperty("a")).isNull();
        }
    }

    @ParameterizedTest
    @CsvSource({"true, true", "true, false", "false, true", "false, false"})
    void sharesTheStoreOfAParentContext(boolean inMemory, boolean parentImports) throws InterruptedException {
        String url = "--quorate.url=" + (inMemory ? "mem:" : url());
        String optional = "--spring.config.import=optional:quorate:shop";
        try (ConfigurableApplicationContext parent = application().run(url, parentImports ? optional : "--a=b")) {
            Quorate store = parent.getBean(Quorate.class);
            try (ConfigurableApplicationContext child =
                    application().parent(parent).run(url, optional)) {
                store.put("shop/child", "1");
                Conditions.await(() -> "1".equals(child.getEnvironment().getProperty("child")));
            }
            assertThat(store.get("shop/child")).isPresent();
        }
    }

    @Test
    void sharesAndClosesTheStoreOfABootstrapContext() {
        store("shop/size", "2");
        try (ConfigurableApplicationContext context =
                application().run(SHOP, "--quorate.url=" + url(), "--spring.cloud.bootstrap.enabled=true")) {
            assertThat(context.getParent()).isNotNull();
            assertThat(context.getEnvironment().getProperty("size")).isEqualTo("2");
        }
        store("shop/size", "3"); // fails while the directory is locked
    }

    @Test
    void opensNoEmbeddedStoreDuringAotProcessing() {
        SpringProperties.setFlag(AbstractAotProcessor.AOT_PROCESSING);
        try {
            new SpringApplicationBuilder(Object.class)
                    .run(SHOP, "--quorate.url=" + url())
                    .close();
        } finally {
            SpringProperties.setProperty(AbstractAotProcessor.AOT_PROCESSING, null);
        }
        assertThat(folder).isEmptyDirectory();
    }
}
