/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.server.embed;

import dev.quorate.spi.Store;
import dev.quorate.spi.StoreOptions;
import dev.quorate.spi.StoreProvider;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.apiguardian.api.API;

/** Starts the member of a {@code mem:} or {@code file:} URL. */
@API(status = API.Status.INTERNAL)
public final class EmbeddedProvider implements StoreProvider {
    /** Creates the provider. */
    public EmbeddedProvider() {}

    @Override
    public Set<String> schemes() {
        return Set.of("mem", "file");
    }

    @Override
    public Store open(String url, StoreOptions options) {
        options.requireEmbedded();
        EmbeddedUrl parsed = EmbeddedUrl.parse(url);
        Path directory = parsed.directory();
        EmbeddedMember.Builder builder = directory == null ? EmbeddedMember.inMemory() : EmbeddedMember.on(directory);
        Map<String, String> flags = new LinkedHashMap<>(parsed.parameters());
        String file = flags.remove("config-file");
        if (file != null) {
            builder.configFile(Path.of(file));
        }
        EmbeddedMember member = builder.settings(flags).start();
        return new Store(member.services(), false, member::close);
    }
}
