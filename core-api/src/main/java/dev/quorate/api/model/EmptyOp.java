/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Transaction operation without a request. The server refuses it with {@code KEY_NOT_FOUND}, as etcd does. */
@API(status = API.Status.STABLE)
public record EmptyOp() implements RequestOp {}
