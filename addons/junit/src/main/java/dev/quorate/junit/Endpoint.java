/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.junit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.apiguardian.api.API;

/**
 * Marks a parameter of a {@link QuorateTest} that receives the address of the store for etcd clients. Each member then
 * listens on a free port of 127.0.0.1. A {@code URI} names the first member, a {@code List<URI>} all members, and a
 * {@code String} all members with commas between them.
 *
 * <p>The port serves gRPC and the JSON gateway, and needs no further dependency.
 */
@API(status = API.Status.STABLE)
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.PARAMETER)
public @interface Endpoint {}
