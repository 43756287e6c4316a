/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.s3;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Optional;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.GetObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;

/** Reads an XML response before the SDK parses it, so that one that breaks off does not look like a wrong endpoint. */
final class WholeResponses implements ExecutionInterceptor {
    @Override
    public Optional<InputStream> modifyHttpResponseContent(
            Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
        String length =
                context.httpResponse().firstMatchingHeader("Content-Length").orElse("");
        if (context.responseBody().isEmpty()
                || !length.matches("\\d{1,7}")
                || context.request() instanceof HeadObjectRequest
                || (context.request() instanceof GetObjectRequest
                        && context.httpResponse().isSuccessful())) {
            return context.responseBody();
        }
        try (InputStream in = context.responseBody().get()) {
            return Optional.of(new ByteArrayInputStream(in.readAllBytes()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
