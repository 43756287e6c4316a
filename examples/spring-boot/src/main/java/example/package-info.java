/* SPDX-License-Identifier: Apache-2.0 */
/** A Spring Boot application that uses Quorate. */
package example;
