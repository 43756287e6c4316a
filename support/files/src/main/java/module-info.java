/* SPDX-License-Identifier: Apache-2.0 */
/** Private files and directory syncs, for the other modules of Quorate. */
module dev.quorate.files {
    requires static transitive org.apiguardian.api;
    requires static transitive org.jspecify;

    // Internal, but used by jars that Surefire leaves on the class path.
    exports dev.quorate.files;
}
