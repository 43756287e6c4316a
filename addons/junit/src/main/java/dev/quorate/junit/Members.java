/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.apiguardian.api.API;

/** Sets the size of the {@link TestCluster} that a parameter of a {@link QuorateTest} receives. The default is one. */
@API(status = API.Status.STABLE)
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Members {
    /**
     * Returns the number of members.
     *
     * @return 1 to 9
     */
    int value();
}
