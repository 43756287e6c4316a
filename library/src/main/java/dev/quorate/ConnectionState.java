/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate;

import org.apiguardian.api.API;

/**
 * Whether a client can use its store.
 *
 * @param connected whether the store answers a linearizable read, or denies it for lack of permission
 * @param cause the text of the last failure, for people to read; empty if connected
 * @see Quorate#followConnection
 */
@API(status = API.Status.STABLE)
public record ConnectionState(boolean connected, String cause) {}
