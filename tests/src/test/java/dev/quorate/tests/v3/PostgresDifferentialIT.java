/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.tests.v3;

import dev.quorate.log.postgres.TestPostgres;
import dev.quorate.tests.harness.Extent;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Like {@link DifferentialIT}, but each request goes to a random one of three instances on one PostgreSQL database. No
 * step raises the alarm {@code NOSPACE}, because instances clear it as soon as they have space. The store begins with
 * its jump, and {@link RevisionShift} translates the revisions.
 */
class PostgresDifferentialIT {
    private static final String SEEDS = "dev.quorate.tests.v3.DifferentialIT#seeds";

    @ParameterizedTest
    @MethodSource(SEEDS)
    void givesSameResultsAsRealEtcd(long seed) throws Exception {
        DifferentialIT.compare(
                seed,
                TestPostgres.shared().createDatabase().jdbcUrl(),
                "requests",
                StepGenerator::new,
                Extent.choose(300, 5000),
                33);
    }

    @ParameterizedTest
    @MethodSource(SEEDS)
    void givesSameResultsAsRealEtcdWithAuthentication(long seed) throws Exception {
        DifferentialIT.compare(
                seed,
                TestPostgres.shared().createDatabase().jdbcUrl(),
                "requests of users",
                AuthSteps::new,
                Extent.choose(200, 1500),
                75);
    }
}
