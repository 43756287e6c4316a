/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.spring;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggerConfiguration;
import org.springframework.boot.logging.LoggerGroup;
import org.springframework.boot.logging.LoggerGroups;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ConfigurableApplicationContext;

/**
 * Resets the level of a logger whose property is deleted, which Spring Cloud does not. The level that a property has
 * replaced may come from a file such as {@code logback-spring.xml}, so it is remembered. Not thread-safe.
 */
final class ConfigLogLevels {
    private static final String LEVEL = "logging.level.";

    private final ConfigurableApplicationContext context;
    private final Map<String, @Nullable LogLevel> replaced = new HashMap<>(); // by property and logger

    ConfigLogLevels(ConfigurableApplicationContext context) {
        this.context = context;
    }

    /** Called before properties change. */
    void remember(Collection<String> names) {
        for (String name : names) {
            if (name.startsWith(LEVEL) && levelOf(name) == null) {
                for (LoggingSystem logging : context.getBeanProvider(LoggingSystem.class)) {
                    for (String logger : loggersOf(name)) {
                        LoggerConfiguration now = logging.getLoggerConfiguration(logger);
                        replaced.put(name + " " + logger, now == null ? null : now.getConfiguredLevel());
                    }
                }
            }
        }
    }

    /** Gives each logger the level of another source, or else the replaced one, or else that of its parent. */
    void reset(Collection<String> deleted) {
        for (String name : deleted) {
            for (String logger : name.startsWith(LEVEL) ? loggersOf(name) : List.<String>of()) {
                boolean root = logger.equals(LoggingSystem.ROOT_LOGGER_NAME);
                LogLevel level = levelOf(name);
                if (level == null) {
                    level = replaced.remove(name + " " + logger);
                }
                for (LoggingSystem logging : context.getBeanProvider(LoggingSystem.class)) {
                    logging.setLogLevel(root ? null : logger, root && level == null ? LogLevel.INFO : level);
                }
            }
        }
    }

    private @Nullable LogLevel levelOf(String name) {
        return Binder.get(context.getEnvironment())
                .bind(ConfigurationPropertyName.adapt(name, '.').toString(), LogLevel.class)
                .orElse(null);
    }

    /** Returns the logger that a property names, and the members of a group of that name. */
    private List<String> loggersOf(String name) {
        String logger = name.substring(LEVEL.length());
        List<String> loggers = new ArrayList<>();
        loggers.add(logger.equalsIgnoreCase(LoggingSystem.ROOT_LOGGER_NAME) ? LoggingSystem.ROOT_LOGGER_NAME : logger);
        for (LoggerGroups groups : context.getBeanProvider(LoggerGroups.class)) {
            LoggerGroup group = groups.get(logger);
            if (group != null) {
                loggers.addAll(group.getMembers());
            }
        }
        return loggers;
    }
}
