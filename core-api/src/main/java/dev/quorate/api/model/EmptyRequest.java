/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.api.model;

import org.apiguardian.api.API;

/** Request without fields, such as {@code StatusRequest} and {@code DefragmentRequest}. */
@API(status = API.Status.STABLE)
public record EmptyRequest() {}
