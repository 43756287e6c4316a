/* SPDX-License-Identifier: Apache-2.0 */
/** Objects in an S3 bucket, and their encryption with age. Starting point: {@link dev.quorate.s3.S3Provider}. */
@NullMarked
package dev.quorate.s3;

import org.jspecify.annotations.NullMarked;
