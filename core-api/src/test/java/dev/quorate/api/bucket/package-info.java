/* SPDX-License-Identifier: Apache-2.0 */
/** A real S3 service for the tests of all modules. */
@NullMarked
package dev.quorate.api.bucket;

import org.jspecify.annotations.NullMarked;
