/* SPDX-License-Identifier: Apache-2.0 */
package dev.quorate.storage.bbolt;

/** A file of pages, and the exceptions that report errors in it. */
interface PageSource {
    /** Returns the page size in bytes. */
    int pageBytes();

    /**
     * Reads bytes at an offset.
     *
     * @return a new array
     */
    byte[] read(long offset, int count);

    /** Creates the exception for a damaged page. */
    RuntimeException damaged(long page, String what);

    /** Creates the exception for damage at an unknown place. */
    default RuntimeException damaged(String what) {
        return wrong("is damaged: " + what);
    }

    /** Creates the exception for an error that concerns the whole file. */
    RuntimeException wrong(String what);
}
